"""The fields of record.json, which the runbook engine, the failover agent and scheduled restore tests write.

Records are kept for years, so never rename a field. Times are ISO 8601, in UTC.
"""

from collections.abc import Mapping
from typing import Any, NotRequired, TypedDict


class TaskTime(TypedDict):
    task: str
    seconds: float


class PhaseRecord(TypedDict):
    number: int
    title: str
    started: str
    ended: str | None
    result: str  # ok, skipped or failed
    seconds: float
    # An automatic failover runs no tasks.
    tasks: NotRequired[int]
    ansible_seconds: NotRequired[float]  # the time outside tasks that contact a host
    slowest: NotRequired[list[TaskTime]]


class Figures(TypedDict, total=False):
    """A drill's results; None if not measured. Older records lack the loss window and the total."""

    rto_seconds: float | None
    rpo_seconds: float | None  # leaves out the writes lost after the fault
    loss_window_seconds: float | None
    lost_acked_total: int | None
    lost_acked_writes: int | None  # before the fault
    lost_acked_after_fault: int | None
    refused_seconds: float | None  # the longest write outage


class OperatorKey(TypedDict, total=False):
    operator_key: str | None  # the fingerprint of the SSH key that logged in
    operator_name: str | None  # its owner, if the inventory lists the key


class RunRecord(Figures, OperatorKey, total=False):
    """A record grows during its run, and earlier releases wrote fewer fields."""

    format: int
    runbook: str
    drill: bool
    reason: str
    operator: str  # user@machine, or automatic@host
    git_commit: str
    inventory: str
    addresses: list[str]  # the hosts' addresses, which tell deployments apart
    previous_run: str | None
    started: str
    ended: str | None
    arguments: dict[str, Any]  # the -e variables, without secrets
    phases: list[PhaseRecord]
    fault: dict[str, Any] | None  # evidence_fault; reports read its `kind` and `at`
    verdict: str  # passed, failed or interrupted
    failed_phase: str | None
    failed_task: str | None
    failed_hosts: list[str]
    stopped: str | None  # why the run ended early, and the next step
    facts: dict[str, Any]  # whatever the runbook records through evidence_facts
    targets: dict[str, float]  # limits that a drill must meet
    aims: dict[str, float]  # limits that are only displayed

    # Added by `holdfast evidence report`.
    run_verdict: str  # the verdict before the measurements were taken into account
    measured: bool
    reasons: list[str]  # why the run did not pass
    min_loss_window_seconds: float | None
    probe_keys: Mapping[str, object]  # see probe/written_keys.py
    measurement: dict[str, Any] | None  # the details behind the figures
