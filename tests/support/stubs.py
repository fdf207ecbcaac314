"""Strict stubs for `docker` and other programs, and the pytest plugin that enforces them.

    docker = Stub(tmp_path / "docker", {
        "ps *": "app_cp_1",
        "stop db_g?": Reply(code=1, stderr="the daemon is busy"),
        "exec db_g1 redis-cli *": lambda call: Exec(["redis-cli", "-p", port, *call.after("redis-cli")]),
    })

A rule maps a shell pattern for the space-separated arguments to an answer, and the first match wins. A string is short
for `Reply(stdout)`. A function runs in a thread of the test process; it returns an answer, or None for the next rule.

A call that no rule answers, or whose function raises, fails the test even if the caller ignores the exit code.
"""

import atexit
import contextlib
import functools
import marshal
import os
import socketserver
import sys
import tempfile
import threading
import traceback
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

import pytest

from tests.support.programs import write_program

CLIENT = Path(__file__).with_name("stub_client.py")


@dataclass
class Call:
    program: str
    args: list[str]
    env: dict[str, str]

    def __repr__(self) -> str:
        return f"{self.program} {self.line}"

    @property
    def line(self) -> str:
        return " ".join(self.args)

    def after(self, argument: str) -> list[str]:
        return self.args[self.args.index(argument) + 1 :]


@dataclass
class Reply:
    """Print and exit. Output that lacks a final newline gets one."""

    stdout: str = ""
    stderr: str = ""
    code: int = 0


class Exec:
    """Replace the stub with a real command, which inherits its streams and namespaces. `env` adds variables."""

    def __init__(self, argv: Sequence[object], **env: str) -> None:
        self.argv, self.env = [str(word) for word in argv], env


Answer = str | Reply | Exec
Rules = Mapping[str, Answer | Callable[[Call], Answer | None]]

_stubs: list["Stub"] = []
_failures: list[str] = []


class Stub:
    """Writes an executable to `path` that answers by `rules`. The test puts its directory on PATH."""

    def __init__(self, path: Path, rules: Rules) -> None:
        self.path, self._rules = path, list(rules.items())
        self.calls: list[Call] = []
        _stubs.append(self)
        path.parent.mkdir(parents=True, exist_ok=True)
        start = f"main({_server_address()!r}, {_stubs.index(self)})"
        write_program(path, f"#!{os.path.realpath(sys.executable)} -IS\n{CLIENT.read_text()}{start}\n")

    def called(self, pattern: str = "*") -> list[str]:
        """The arguments of the matching calls so far, oldest first."""
        return [call.line for call in self.calls if fnmatchcase(call.line, pattern)]

    def add(self, rules: Rules) -> None:
        """Put `rules` before the existing ones."""
        self._rules = [*rules.items(), *self._rules]

    @contextlib.contextmanager
    def override(self, rules: Rules) -> Iterator[None]:
        """Like `add`, for the duration of the block."""
        before = self._rules
        self.add(rules)
        try:
            yield
        finally:
            self._rules = before

    def _answer(self, call: Call) -> Reply | Exec:
        self.calls.append(call)
        try:
            for pattern, rule in self._rules:
                if fnmatchcase(call.line, pattern):
                    answer = rule(call) if callable(rule) else rule
                    if answer is not None:
                        return Reply(answer) if isinstance(answer, str) else answer
            failure = f"undeclared call: {call}"
        except BaseException:  # noqa: BLE001 - includes pytest.fail; reported when the test ends
            failure = f"the rule for `{call}` failed:\n{traceback.format_exc()}"
        _failures.append(failure)
        return Reply(stderr=failure, code=os.EX_SOFTWARE)


class _Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        with contextlib.suppress(EOFError, ConnectionError):  # the caller has killed the stub
            number, args, env = marshal.load(self.rfile)
            stub = _stubs[number]
            self.wfile.write(marshal.dumps(vars(stub._answer(Call(stub.path.name, args, env)))))


class _Server(socketserver.ThreadingUnixStreamServer):
    daemon_threads = True


@functools.cache
def _server_address() -> str:
    """Start the server for this process's stubs. A socket file is reachable from other network namespaces too."""
    directory = tempfile.TemporaryDirectory(prefix="stubs-")
    atexit.register(directory.cleanup)
    address = f"{directory.name}/socket"
    threading.Thread(target=_Server(address, _Handler).serve_forever, daemon=True).start()
    return address


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown() -> Generator[None]:
    """Check after the fixtures have ended, so that their calls count too."""
    try:
        return (yield)
    finally:
        if report := "\n".join(dict.fromkeys(_failures)):
            _failures.clear()
            pytest.fail(report, pytrace=False)
