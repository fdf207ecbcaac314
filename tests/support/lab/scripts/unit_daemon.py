"""A daemon with one worker. Both append their signals to the file `events`.

After SIGTERM, the daemon takes two seconds to save its work, and then dies of that signal.
"""

import os
import signal

WATCHED = {signal.SIGHUP, signal.SIGTERM}


def log(event: str) -> None:
    with open("events", "a") as file:
        print("daemon" if worker else "worker", event, file=file)


signal.pthread_sigmask(signal.SIG_BLOCK, WATCHED)
if worker := os.fork():
    log("ready")
seconds = 600
while received := signal.sigtimedwait(WATCHED, seconds):
    log(signal.Signals(received.si_signo).name)
    if worker and received.si_signo == signal.SIGTERM:
        seconds = 2
if worker:
    os.kill(worker, signal.SIGKILL)
    os.wait()
    log("saved")
    signal.pthread_sigmask(signal.SIG_UNBLOCK, WATCHED)
    signal.raise_signal(signal.SIGTERM)
