"""Job control for a command that runs in a process group of its own: prompts, Ctrl-C, Ctrl-Z and `fg`."""

import contextlib
import os
import signal
import time

from .processes import signal_group


class Terminal:
    """This process's controlling terminal. Without one, as under cron, the methods do nothing."""

    def __init__(self) -> None:
        self._own_group, self._descriptor = os.getpgrp(), -1
        with contextlib.suppress(OSError):
            self._descriptor = os.open("/dev/tty", os.O_RDWR)

    @property
    def exists(self) -> bool:
        return self._descriptor >= 0

    @property
    def in_foreground(self) -> bool:
        with contextlib.suppress(OSError):
            return os.tcgetpgrp(self._descriptor) == self._own_group
        return False

    def offer(self, group: int) -> None:
        """Put `group` in the foreground, except in a pipeline, where a pager may need the terminal."""
        if os.isatty(0) and os.isatty(1):
            self._move(self._own_group, group)

    def take_back(self, group: int) -> bool:
        return self._move(group, self._own_group)

    def on_stop(self, group: int, number: int) -> None:
        """The signal `number` has stopped `group`. Give it the terminal if it needs that, or else stop with it."""
        if not (number in (signal.SIGTTIN, signal.SIGTTOU) and self._move(self._own_group, group)):
            if not self.take_back(group) and (number == signal.SIGSTOP or not self.exists):
                return  # not job control: whoever stopped it will continue it
            handler = signal.signal(signal.SIGTSTP, signal.SIG_DFL)
            os.killpg(self._own_group, signal.SIGTSTP)  # returns after `fg` or `bg`
            time.sleep(0.1)  # or at once if the shell is gone, so do not spin
            signal.signal(signal.SIGTSTP, handler)
            self.offer(group)
        signal_group(group, signal.SIGCONT)

    def _move(self, source: int, target: int) -> bool:
        """Put the group `target` in the foreground if `source` is there, and return whether it was."""
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTTOU])  # it would stop a caller in the background
        try:
            if moved := os.tcgetpgrp(self._descriptor) == source:
                os.tcsetpgrp(self._descriptor, target)
            return moved
        except OSError:  # no terminal, or it has hung up
            return False
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)
