"""The error that commands and plugins report to the operator."""

import subprocess

from . import failures


class Problem(Exception):
    """An error that the user can fix. `cause` says what failed and `fix` how to fix it, in one line each."""

    def __init__(self, cause: str, fix: str, detail: str = "", code: int = 1) -> None:
        super().__init__(cause)
        self.cause, self.fix, self.detail, self.code = cause, fix, detail, code

    @classmethod
    def of(cls, what: str, done: "subprocess.CompletedProcess[str]", fix: str = failures.UNKNOWN) -> "Problem":
        """A Problem for a failed program.

        `what` describes the operation; the reason comes from the program's output.
        """
        output = f"{done.stdout}\n{done.stderr}"
        reason, fix = failures.explain(done.returncode, output, fix)
        return cls(f"{what}: {reason}", fix, "" if output.strip() == reason else last_lines(output))

    def show(self) -> None:
        for line in self.detail.splitlines():
            print(f"    {line}")
        print(f"Cause: {self.cause}\nFix:   {self.fix}")


def last_lines(text: str, count: int = 6) -> str:
    """The last `count` non-blank lines."""
    return "\n".join([line for line in text.splitlines() if line.strip()][-count:])
