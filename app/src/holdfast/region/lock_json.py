"""The fields of a host's runbook lock and deployment lock. Role `evidence` writes both; the agent reads the first."""

from typing import TypedDict


class LockHolder(TypedDict, total=False):
    """The run that holds a lock. Empty if the lock is free."""

    holder: str  # user@machine
    runbook: str
    run: str
    pid: int  # on the holder's machine
    since: str
    heartbeat: float  # Unix time of the last renewal
    age_seconds: int  # of the heartbeat; computed on reading, and not stored
    allows_failover: bool  # set by a drill of automatic failover
    pause_until: float  # Unix time at which automatic failover resumes; removed before the run's first change
