"""The service with one CP rule disabled, for negative controls: ``python broken_build.py BUILD serve``.

The rule is monkeypatched before the server forks its workers. Production code has no switch to disable it.
"""

from __future__ import annotations

import sys

from holdfast import cli
from holdfast.cp import registers, storage
from holdfast.cp.contract import Reply

BUILDS = ("one_node_reads", "no_write_back")


def break_reads(build: str) -> None:
    if build not in BUILDS:
        raise SystemExit(f"unknown build {build!r}: one of {', '.join(BUILDS)}")
    whole = registers.Read.__init__

    def broken(self: registers.Read, nodes: tuple[str, ...], write_back: bool = True, **more: int) -> None:
        whole(self, nodes, write_back and build != "no_write_back", **more)
        if build == "one_node_reads":
            self.majority = 1

    registers.Read.__init__ = broken  # type: ignore[method-assign]


def ignore_promises() -> None:
    storage.Reply = lambda register, promise="", floor="", clock_ms=0: Reply(register, clock_ms=clock_ms)


if __name__ == "__main__":
    if sys.argv[1] == "no_promises":
        ignore_promises()
    else:
        break_reads(sys.argv[1])
    sys.exit(cli.main(sys.argv[2:]))
