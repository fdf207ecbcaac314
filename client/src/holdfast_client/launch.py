"""Executes a command with the environment and signal settings that the caller of holdfast-client gave it."""

import contextlib
import errno
import os
import shutil
import signal
from collections.abc import Mapping, Sequence
from typing import NoReturn


class Launch:
    """Create it before changing how this process ignores or blocks signals. Another process can execute it."""

    def __init__(self, command: Sequence[str], variables: Mapping[str, str]) -> None:
        self._path = os.fsencode(shutil.which(command[0]) or command[0])
        self._words = [os.fsencode(word) for word in command]
        self._environment = _callers_environment() | {name.encode(): text.encode() for name, text in variables.items()}
        self._blocked = signal.pthread_sigmask(signal.SIG_BLOCK, [])
        self.ignored = {number for number in signal.valid_signals() if signal.getsignal(number) == signal.SIG_IGN}
        self.ignored -= {signal.SIGPIPE, signal.SIGXFSZ}  # Python ignores these, whatever it has inherited

    def execute(self) -> NoReturn:
        """Replace this process, or raise OSError. Like execvp(3), it runs a script without #! with sh."""
        for number in signal.valid_signals() - {signal.SIGKILL, signal.SIGSTOP}:
            with contextlib.suppress(OSError):  # an emulator may reserve some
                signal.signal(number, signal.SIG_IGN if number in self.ignored else signal.SIG_DFL)
        signal.pthread_sigmask(signal.SIG_SETMASK, self._blocked)
        try:
            os.execve(self._path, self._words, self._environment)
        except OSError as error:
            if error.errno != errno.ENOEXEC or self._is_binary():
                raise
        os.execve("/bin/sh", [b"sh", self._path, *self._words[1:]], self._environment)

    def _is_binary(self) -> bool:
        with open(self._path, "rb") as file:
            return b"\0" in file.readline(80)


def _callers_environment() -> dict[bytes, bytes]:
    """The environment without the LC_CTYPE that Python sets in the C locale, as under cron (PEP 538)."""
    environment = dict(os.environb)
    with contextlib.suppress(OSError), open("/proc/self/environ", "rb") as file:
        original = dict(entry.split(b"=", 1) for entry in file.read().split(b"\0") if entry.startswith(b"LC_CTYPE="))
        environment.pop(b"LC_CTYPE", None)
        environment |= original
    return environment
