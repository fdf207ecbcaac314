"""The errors and exit codes of the backup commands.

Each error gives the cause and the fix, and is raised before anything is changed.
"""

from __future__ import annotations

from enum import IntEnum


class Code(IntEnum):
    OK = 0
    USAGE = 2
    NO_ANSWER = 3
    REFUSED = 4
    DAMAGED = 5
    DIFFERS = 6


class Refused(Exception):
    """The command cannot proceed. ``fix`` says what to do, and ``code`` is the exit code."""

    def __init__(self, cause: str, fix: str, code: Code = Code.REFUSED) -> None:
        super().__init__(f"{cause}. Fix: {fix}")
        self.cause, self.fix, self.code = cause, fix, code


class Damaged(Refused):
    """The file at ``path`` is missing or corrupt."""

    def __init__(self, cause: str, fix: str, path: str = "") -> None:
        super().__init__(cause, fix, Code.DAMAGED)
        self.path = path
