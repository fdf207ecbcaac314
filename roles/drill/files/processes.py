"""Detaches and locks on the control machine, which may lack the Linux programs setsid and flock.

start PID_FILE COMMAND...         start the command in a session of its own, and return at once
hold PATH COMMAND...              run the command in a session of its own, and lock PATH until it ends
after PATH SECONDS [COMMAND...]   wait until PATH is not locked, then run the command; exit with 1 on a timeout
"""

import fcntl
import os
import signal
import subprocess
import sys
from pathlib import Path


def start(pid_file: str, command: list[str]) -> int:
    process = subprocess.Popen(command, stdin=subprocess.DEVNULL, start_new_session=True)
    Path(pid_file).write_text(f"{process.pid}\n")
    return 0


def hold(path: str, command: list[str]) -> int:
    fcntl.flock(os.open(path, os.O_RDONLY), fcntl.LOCK_EX)
    if child := os.fork():  # the child keeps the lock if Ctrl-C ends this process
        return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    os.setsid()
    return run(command)


def after(path: str, seconds: int, command: list[str]) -> int:
    signal.signal(signal.SIGALRM, lambda *_: sys.exit(1))
    signal.alarm(seconds)
    try:
        fcntl.flock(os.open(path, os.O_RDONLY), fcntl.LOCK_SH | (0 if seconds else fcntl.LOCK_NB))
    except BlockingIOError:
        return 1
    signal.alarm(0)
    return run(command) if command else 0


def run(command: list[str]) -> int:
    """The command does not inherit the lock. `env` also runs an operator's script that has no #! line."""
    return subprocess.call(["env", *command])


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["start", pid_file, *command]:
            sys.exit(start(pid_file, command))
        case ["hold", path, *command]:
            sys.exit(hold(path, command))
        case ["after", path, seconds, *command]:
            sys.exit(after(path, int(seconds), command))
        case _:
            sys.exit(__doc__)
