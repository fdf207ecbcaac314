"""Asks the operator a question, with a time limit.

Ansible's module `pause` would wait for ever, and the run holds the lock meanwhile.
"""

import contextlib
import os
import select
import termios
import time
from collections.abc import Callable

from . import runners


def _has_terminal() -> bool:
    with contextlib.suppress(OSError):
        return os.tcgetpgrp(0) == os.getpgrp()
    return False


def is_attended() -> bool:
    """Whether someone could see a prompt and answer it. ansible-runner provides a terminal that nobody types at."""
    return _has_terminal() and (os.isatty(1) or os.isatty(2)) and not runners.under_ansible_runner()


def ask(question: str, seconds: float, say: Callable[[str], None]) -> str:
    """Return the line that is typed. It is empty without a terminal, or if no line is complete in time."""
    if not _has_terminal():
        return ""
    deadline, typed = time.monotonic() + seconds, b""
    with contextlib.suppress(OSError, termios.error):  # the terminal was closed
        termios.tcflush(0, termios.TCIFLUSH)  # what was typed before the question does not answer it
        say(question)
        while select.select([0], [], [], max(0, deadline - time.monotonic()))[0]:
            if not (character := os.read(0, 1)):
                return ""
            if character in b"\r\n":
                return typed.decode(errors="replace").replace("\0", "")
            typed += character
        say(f"No answer within {seconds:.0f} s.")
    return ""
