"""Helpers to write fake executables and to assert that a command succeeded."""

from pathlib import Path
from subprocess import CompletedProcess


def write_program(path: Path, text: str) -> None:
    path.write_text(text)
    path.chmod(0o755)


def succeeded(done: CompletedProcess) -> CompletedProcess:
    """Assert that the command exited with 0, and return its result. A failure shows the end of both output streams."""
    __tracebackhide__ = True
    assert done.returncode == 0, (
        f"exit code {done.returncode}\n{(done.stdout or '')[-20000:]}\n{(done.stderr or '')[-20000:]}"
    )
    return done
