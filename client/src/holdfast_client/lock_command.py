"""`holdfast-client lock KEY -- COMMAND`: acquires, renews and releases the lock around a Job."""

import argparse
import contextlib
import logging
import os
import shutil
import threading

from . import signals, wait_notice
from .client import Client
from .errors import HoldfastError, LockBusy, LockLost, OutcomeUnknown, Unavailable
from .job import Job
from .lock import Lock, log
from .processes import now
from .progress import say

#: Codes that commands rarely use. The first two are from sysexits.h, and the last two are the shell's.
UNAVAILABLE, BUSY, LOST, NOT_EXECUTABLE, NOT_FOUND = 69, 75, 79, 126, 127
#: Shares of the TTL: the time between renewals, and the Job's grace period. Two thirds remain to outlast an outage.
RENEWAL_SHARE, GRACE_SHARE = 1 / 6, 1 / 12
MAX_GRACE_SECONDS = 5.0
#: The longest pause after a failed renewal.
RETRY_SECONDS = 1.0


def run(client: Client, given: argparse.Namespace) -> int:
    if os.name != "posix":
        raise ValueError("lock needs process groups, which Windows lacks. Use WSL, or Client.lock in Python")
    program = given.program[0]
    if not shutil.which(program):
        if os.sep in program and os.path.exists(program):
            return _fail(NOT_EXECUTABLE, f"{program!r} is not an executable file. Check it, or run chmod +x on it")
        shown = program.partition(" ")[0].partition("=")[0]  # the rest may be a secret
        shown += "..." if shown != program else ""
        return _fail(NOT_FOUND, f"command not found: {shown!r}. Check PATH. For shell syntax, use -- sh -c '...'")
    log.addHandler(logging.NullHandler())  # its warning would repeat the error below
    job = Job(min(given.ttl * GRACE_SHARE, MAX_GRACE_SECONDS))
    lock = client.lock(given.key, given.ttl, given.wait)
    try:
        with wait_notice.reported(client, given.key, given.timeout if given.timeout_without_wait else None):
            lock.acquire()
        if lock.remaining < lock.ttl / 2:  # an outage delayed the grant
            lock.renew()
        job.start(given.program, {"HOLDFAST_FENCING_TOKEN": lock.token}, _lease_ends(lock))
    except LockBusy:
        cause = wait_notice.holder(client, given.key) or "it is busy"
        return _fail(BUSY, f"the lock {lock.key} has another holder: {cause}. The command was not run")
    except (Unavailable, OutcomeUnknown, LockLost) as error:
        return _fail(UNAVAILABLE, f"{error}. The command was not run")
    except (KeyboardInterrupt, OSError) as error:
        with contextlib.suppress(HoldfastError):  # it may not have been acquired
            lock.release()
        if isinstance(error, OSError):
            return _fail(NOT_EXECUTABLE, f"cannot run {program!r}: {error}")
        raise
    return _hold(lock, job, given)


def _hold(lock: Lock, job: Job, given: argparse.Namespace) -> int:
    """Keep the lock until the job has ended, and return the exit code."""
    holder = _Holder(lock, job, now() + given.hold_at_least)
    with signals.blocked():  # the main thread must get them all, to forward them in order
        holder.start()
    try:
        code = job.wait()
    except OSError as error:
        holder.hold_until = 0
        holder.finish(given.timeout)
        problem = f"cannot run {given.program[0]!r}: {error.strerror}"
        return _fail(NOT_EXECUTABLE, f"{problem}. If it is a script, check its #! line")
    if not job.ended:
        return _fail(LOST, f"cannot stop all of the command's processes. They will outlive the lock {lock.key}")
    holder.finish(given.timeout)
    if code is None:
        cause = "was lost" if holder.lost else "was not renewed in time, or its keeper process died"
        return _fail(LOST, f"the command was stopped, because the lock {lock.key} {cause}")
    if holder.lost:
        return _fail(LOST, f"the command exited with {code}, but the lock {lock.key} was lost while it ran")
    if not holder.released:
        say(f"Warning: the release of the lock {lock.key} was not confirmed. It expires by itself.")
    return code


class _Holder(threading.Thread):
    """Renews the lock until `finish`, and then releases it. Its requests can block for longer than the lease."""

    def __init__(self, lock: Lock, job: Job, hold_until: float) -> None:
        super().__init__(daemon=True)
        self._lock, self._job, self.hold_until = lock, job, hold_until
        self._finished = threading.Event()
        self.lost = self.released = False

    def finish(self, seconds: float) -> None:
        """Wait up to `seconds` for the release, but no longer than the lease lasts."""
        seconds = min(seconds, self._lock.remaining)
        self._finished.set()
        with contextlib.suppress(KeyboardInterrupt):  # still report the command's result
            self.join(seconds)

    def run(self) -> None:
        with contextlib.suppress(HoldfastError):  # `released` stays false
            try:
                self._renew_until_finished()
                self._release()
            except LockLost:
                self.lost = True
                self._job.abort()

    def _renew_until_finished(self) -> None:
        lock, failing = self._lock, False
        interval = lock.ttl * RENEWAL_SHARE
        retry_pause = min(interval, RETRY_SECONDS)
        # A lease counts from its request, so after a slow renewal the next one is due at once.
        while not self._finished.wait(retry_pause if failing else lock.remaining - lock.ttl + interval):
            try:
                lock.renew()
            except LockLost:
                raise
            except HoldfastError as error:
                if not failing:
                    say(f"Warning: cannot renew the lock {lock.key}, retrying: {error}")
                failing = True
            else:
                self._job.extend(_lease_ends(lock))
                failing = False

    def _release(self) -> None:
        if (left := self.hold_until - now()) > 0:
            self._lock.ttl = max(left, 1.0)  # long enough to be confirmed
            try:
                self._lock.renew()
            except LockLost:
                if now() < self.hold_until:  # otherwise, it has expired as intended
                    raise
        else:
            self._lock.release()
        self.released = True


def _lease_ends(lock: Lock) -> float:
    return now() + lock.remaining  # in this order, a pause between the two can only shorten the lease


def _fail(code: int, message: str) -> int:
    say(f"holdfast-client: {message}")
    return code
