"""The client's exceptions.

A write that raises anything but OutcomeUnknown was not applied. LockLost says only that the lease is over, not whether
anything was written.
"""


class HoldfastError(Exception):
    """The base class of the client's errors.

    `code` and `reason` come from the service's error response, if there was one.
    """

    def __init__(self, message: str, code: str = "", reason: str = "") -> None:
        super().__init__(message)
        self.code, self.reason = code, reason


class Refused(HoldfastError):
    """The request is invalid or not allowed. Repeating it does not help."""


class ConditionFailed(HoldfastError):
    """The key's version was not the expected one."""


class Unavailable(HoldfastError):
    """No edge served the request before the timeout."""


class RateLimited(Unavailable):
    """The token's rate limit is exceeded, and does not reset before the timeout."""

    retry_after: float = 1.0
    #: The token's limits as (requests, seconds), the shortest window first. Older releases report none.
    limits: tuple[tuple[int, int], ...] = ()


class OutcomeUnknown(HoldfastError):
    """The write may have been applied, or may still be."""


class LockTimeout(HoldfastError):
    """The lock was not acquired within the wait, and nothing was written. The cause may be an outage: see LockBusy."""


class LockBusy(LockTimeout):
    """The last attempt to acquire the lock reached the service, and found another holder."""


class LockLost(HoldfastError):
    """The lease ended before it was renewed or released, so another client may have held the lock meanwhile."""
