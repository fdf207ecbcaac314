"""The errors a client can see, each with its stable code and HTTP status, in one place.

``status`` and ``code`` are the contract; ``message`` is for people and may change.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any


class ServiceError(Exception):
    """An error response. ``retry_after`` is in seconds; None omits the Retry-After header.

    ``details`` adds fields to the body, and ``headers`` adds headers.
    """

    code = "internal"
    status = 500
    retry_after: int | None = None
    details: Mapping[str, Any] = {}
    headers: Sequence[tuple[str, str]] = ()

    def __init__(self, message: str, retry_after: int | None = None) -> None:
        super().__init__(message)
        self.message = message
        if retry_after is not None:
            self.retry_after = retry_after

    def because(self, reason: str) -> ServiceError:
        """Add a ``reason`` field and return this error.

        A reason refines the error code without changing its meaning.
        """
        self.details = {**self.details, "reason": reason}
        return self


#: The values of an error's ``reason``.
STORE_FULL, OVERLOADED, INDEXING = "store_full", "overloaded", "indexing"
NO_KEY, PREFIX, DATA_FORMAT, MODE, DISABLED = "no_key", "prefix", "data_format", "mode", "disabled"
REASONS = (STORE_FULL, OVERLOADED, INDEXING, NO_KEY, PREFIX, DATA_FORMAT, MODE, DISABLED)
STORE_FULL_MESSAGE = "the store is full: delete keys or give the nodes more memory"


class NoQuorum(ServiceError):
    """CP: no majority answered, and nothing was stored anywhere."""

    code, status, retry_after = "no_quorum", 503, 1


class OutcomeUnknown(ServiceError):
    """A write was sent to the nodes but not confirmed, so it may still take effect. A retry can apply it twice."""

    code, status = "outcome_unknown", 504


class Fenced(ServiceError):
    """A higher region epoch exists: this region (or instance) must not serve."""

    code, status, retry_after = "fenced", 503, 5


#: The error message for each reason why an instance must not serve. "no_lease" is an expired lease; the other reasons
#: come from ``GuardBook.withheld``.
WITHHELD = {
    "fenced": "this region is fenced: a higher region epoch exists",
    "two_regions": "split brain: both regions served at the same epoch; an operator must choose the active one",
    "standby": "this is the standby region: its nodes are replicas of the active region",
    "other_nodes": "NODES differs from the membership recorded on the nodes, so quorums might not overlap",
    "unconfirmed": "the nodes have restarted and this region is not yet confirmed as active",
    "no_lease": "this instance has no lease: it reaches neither the witness nor the standby, which may be taking over",
}


class Unavailable(ServiceError):
    """This instance cannot serve the request, and nothing was stored.

    Its audit log is blocked, it has no memory for a large body, or (AP only) it cannot reach any member node.
    """

    code, status, retry_after = "unavailable", 503, 1


class NotFound(ServiceError):
    code, status = "not_found", 404


class BadKey(ServiceError):
    code, status = "bad_key", 400


class BadValue(ServiceError):
    code, status = "bad_value", 400


class BadRequest(ServiceError):
    code, status = "bad_request", 400


class NotSupported(ServiceError):
    """A valid request that this mode or data format cannot execute. Nothing was stored."""

    code, status = "not_supported", 400


class NotText(ServiceError):
    """/read cannot put a binary value into JSON."""

    code, status = "not_text", 406


class PreconditionFailed(ServiceError):
    """The condition was false at some instant during the request. The write never appears."""

    code, status = "precondition_failed", 412


class Conflict(ServiceError):
    """The request does not come from the holder of the Terraform state's lock. Nothing was stored."""

    code, status = "conflict", 409


class Locked(ServiceError):
    """Another Terraform or OpenTofu run holds the state's lock."""

    code, status = "locked", 423


class TooLarge(ServiceError):
    code, status = "too_large", 413


class Unauthorized(ServiceError):
    code, status = "unauthorized", 401


class Forbidden(ServiceError):
    code, status = "forbidden", 403


class MethodNotAllowed(ServiceError):
    code, status = "method_not_allowed", 405


class RateLimited(ServiceError):
    code, status, retry_after = "rate_limited", 429, 1


class Internal(ServiceError):
    code, status = "internal", 500


ALL_ERRORS: tuple[type[ServiceError], ...] = (
    NoQuorum,
    OutcomeUnknown,
    Fenced,
    Unavailable,
    NotFound,
    BadKey,
    BadValue,
    BadRequest,
    NotSupported,
    NotText,
    PreconditionFailed,
    Conflict,
    Locked,
    TooLarge,
    Unauthorized,
    Forbidden,
    MethodNotAllowed,
    RateLimited,
    Internal,
)


class NoRoom(Exception):
    """A read was given up because the process has no memory for its value now. It may be repeated."""


class SettingsError(Exception):
    """A bad or missing setting. The one-line message names the setting, the problem and the fix."""
