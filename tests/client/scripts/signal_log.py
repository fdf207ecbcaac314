"""A daemon with one worker. Both record their signals, and print them once the daemon gets SIGRTMIN.

Pending signals are delivered lowest first, so SIGRTMIN comes after all that were sent before it.
"""

import os
import signal

WATCHED = signal.valid_signals() - {signal.SIGCHLD, signal.SIGCONT}

signal.pthread_sigmask(signal.SIG_BLOCK, WATCHED)
if worker := os.fork():
    print("ready", flush=True)
received = [signal.Signals(number).name for number in iter(lambda: signal.sigwait(WATCHED), signal.SIGRTMIN)]
if worker:
    os.kill(worker, signal.SIGRTMIN)
    os.wait()
print("daemon" if worker else "worker", *received)
