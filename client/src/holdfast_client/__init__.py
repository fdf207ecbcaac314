"""A client for the Holdfast key-value service. It needs only the standard library."""

from .client import Client, Entry
from .errors import (
    ConditionFailed,
    HoldfastError,
    LockBusy,
    LockLost,
    LockTimeout,
    OutcomeUnknown,
    RateLimited,
    Refused,
    Unavailable,
)
from .lock import Lock

__all__ = [
    "Client",
    "ConditionFailed",
    "Entry",
    "HoldfastError",
    "Lock",
    "LockBusy",
    "LockLost",
    "LockTimeout",
    "OutcomeUnknown",
    "RateLimited",
    "Refused",
    "Unavailable",
]
