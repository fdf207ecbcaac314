"""What `bin/test --quick` runs, and how `bin/test --rest` avoids repeating it."""

import hashlib
from pathlib import Path

from holdfast_ops import paths
from holdfast_ops.checkout import git

from . import costs, lint
from .commands import bounded, pytest

#: The state of the checkout in which the last quick run passed.
PASSED_ON = paths.LOGS / "quick.passed"
INTEGRATION = "app/tests/integration"
#: One test on real Redis for each of the README's claims, and one for access control.
CLAIMS = {
    "CP is linearizable": "test_linearizability.py::test_every_key_is_linearizable_under_lag_kills_pauses_and_cuts",
    "locks are exclusive": (
        "test_conditional_faults.py::test_the_history_is_linearizable_the_counter_exact_and_the_lock_exclusive[short]"
    ),
    "AP answers without its node": "test_node_faults.py::test_ap_uses_another_node_while_its_own_is_faulty[kill -9]",
    "losing a zone loses no write": "test_zone_drill.py::test_the_lost_zones_writes_are_read_back_through_the_others",
    "a failover keeps replicated writes": (
        "test_region_promotion.py::test_a_write_that_reached_only_one_replica_is_readable_after_promotion"
    ),
    "only one region serves": (
        "test_auto_failover.py::test_a_partitioned_region_stops_before_the_standby_starts[leased]"
    ),
    "a switchover loses no write": "test_switchover.py::test_the_switchover_waits_for_all_workers_and_loses_no_write",
    "a backup restores": "test_backup.py::test_a_restore_between_two_writes_has_only_the_first",
    "a token reaches only its keys": "test_kv.py::test_a_token_reaches_only_its_prefixes_on_every_route",
}
#: Run with all their seeds. With a tenth, a rare fault may never take effect, which fails the test.
SIMULATIONS = (
    "test_cp_simulation.py::test_every_history_is_linearizable_and_every_node_is_repaired",
    "test_ap_simulation.py::test_every_history_converges_and_keeps_the_ap_guarantees",
    "test_lease_simulation.py::test_the_old_region_stops_before_the_new_one_starts",
)
PLUGIN = ("-p", "tests.support.costs")
RECORDED = (*PLUGIN, f"--record={costs.LAST_QUICK_RUN}")
CHEAP = ("-m", "not (long or root or alone)", "--cheap", "tests", "app/tests/unit", INTEGRATION)

STAGES = {
    "ruff and mypy": [command for command in lint.commands() if Path(command[0]).name in ("ruff", "mypy")],
    "cheap tests": [bounded("-n", "3", "--dist", "loadfile", *RECORDED, *CHEAP)],
    "short simulations": [bounded("-n", "2", *RECORDED, *(f"app/tests/simulation/{test}" for test in SIMULATIONS))],
    "headline claims": [bounded("-n", "3", *RECORDED, *(f"{INTEGRATION}/{test}" for test in CLAIMS.values()))],
}
LEFT_OUT = (
    "Left out: the slower tests in tests/costly.txt, those that need root or other programs, the other linters,\n"
    "the other simulations and the playbooks on the lab. To run them: sudo bin/test --rest"
)


def checkout_state() -> str:
    """Changes with any edit. Empty outside Git."""
    commit = git(paths.ROOT, "rev-parse", "HEAD")
    new = (git(paths.ROOT, "ls-files", "-z", "--others", "--exclude-standard") or "").split("\0")
    digest = hashlib.sha256(f"{commit}{git(paths.ROOT, 'diff', '--binary', 'HEAD')}{new}".encode())
    for file in (paths.ROOT / name for name in new):
        digest.update(file.read_bytes() if file.is_file() else b"")
    return digest.hexdigest() if commit else ""


def begin() -> str:
    """Forget the last run. Returns what to pass to `passed`."""
    for file in (costs.LAST_QUICK_RUN, PASSED_ON):
        file.unlink(missing_ok=True)
    return checkout_state()


def passed(state: str) -> None:
    PASSED_ON.write_text(state)


def has_passed() -> bool:
    return PASSED_ON.exists() and PASSED_ON.read_text() == checkout_state() != ""


def for_gate(commands: list[list[str]], after_quick: bool) -> list[list[str]]:
    """A stage's commands, which measure their tests. `after_quick` leaves out what the quick run has seen pass."""
    options = [*PLUGIN, f"--record={costs.MEASUREMENTS}"]
    if after_quick:
        options.append(f"--except-passed={costs.LAST_QUICK_RUN}")
    return [
        [*command, *options] if command[: len(pytest())] == pytest() else command
        for command in commands
        if not (after_quick and command in STAGES["ruff and mypy"])
    ]
