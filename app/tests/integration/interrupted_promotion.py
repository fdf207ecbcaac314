"""`holdfast region promote`, patched to kill the node whose process ID is $VICTIM.

The kill comes after all nodes are marked as recovering, and before any is promoted.

Usage: ``python interrupted_promotion.py region promote ...``.
"""

import os
import signal
import sys
from typing import Any

from holdfast import cli
from holdfast.nodes.guard import RECOVERING, Guard
from holdfast.nodes.poll import RegionNodes

uncut = RegionNodes.move
marked: list[str] = []


def move(self: RegionNodes, node: str, run_id: str, expected: Guard, new: Guard, *more: Any, **others: Any) -> str:
    problem = uncut(self, node, run_id, expected, new, *more, **others)
    if new.state == RECOVERING:
        marked.append(node)
        if len(marked) == len(self.names):
            os.kill(int(os.environ["VICTIM"]), signal.SIGKILL)
    return problem


RegionNodes.move = move  # type: ignore[method-assign]

if __name__ == "__main__":
    sys.exit(cli.main(sys.argv[1:]))
