"""Drills on the lab: the active region loses power, the standby takes over, and the service fails back.

`bin/lab drill` runs one round; `bin/drills` repeats these steps with preloaded keys. `bin/lab drill --zone` cuts off
one zone instead.
"""

import json
import os
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from holdfast.evidence.record_json import RunRecord
from holdfast.evidence.unstarted import unstarted
from holdfast_ops import paths
from holdfast_ops.environment import ansible
from holdfast_ops.errors import Problem, last_lines
from holdfast_ops.lab import inventory
from holdfast_ops.paths import DEPLOY, LAB
from holdfast_ops.runbook import summary

from .. import playbook, smoke_test
from ..progress import Report, explained
from . import edges, hosts

if TYPE_CHECKING:  # slow to import
    from holdfast.region.status_json import NodeStatus, RegionStatus

EVIDENCE = paths.STATE / "evidence"
#: Timeouts: for a busy edge to report ready, for a region to boot, and for a full resync of two million keys.
READY_SECONDS, BOOT_SECONDS, SYNC_SECONDS = 10.0, 180, 1800
#: A replica with less lag counts as in sync.
LAG_SECONDS = 2.0
REPAIR = f"{LAB} status shows what is down; {LAB} repairs the lab"


@dataclass(frozen=True)
class Run:
    """A finished drill."""

    directory: Path
    record: RunRecord


def main(automatic: bool = False) -> int:
    """`bin/lab drill`. Exit code 0 if both drills passed."""
    lab, home, standby = regions()
    _check_health(lab, home, standby)
    if automatic:
        arm(lab, home)
    report = Report("drill", 4)
    runs: dict[str, Run] = {}
    try:
        with report.step(f"Cut power to {home} and fail over to {standby}") as step:
            by = {"by": "agents"} if automatic else {}
            run = runs["Failover"] = runbook(report, "dr_failover", standby, step.echo, fault="power", **by)
            expect(lab, standby, run)
            step.note = run.record["verdict"]
        with report.step(f"Restore power to {home}"):
            power_on(report, lab, home)
            wait_in_sync(lab, standby, "primary")
        with report.step(f"Fail back to {home}") as step:
            run = runs["Failback"] = runbook(report, "dr_failback", home, step.echo, replay="none")
            expect(lab, home, run)
            step.note = run.record["verdict"]
        with report.step(f"Wait until {standby} is in sync as the standby"):
            wait_in_sync(lab, home, "primary")
            wait_in_sync(lab, standby, "replica")
    except Problem as problem:
        report.fail(problem)
        return 1
    except KeyboardInterrupt:
        print(f"\nInterrupted. {LAB} drill checks the lab and says how to continue.")
        return 130
    return _summarize(runs)


def lose_zone(zone: str) -> int:
    """`bin/lab drill --zone`. Exit code 0 if the drill passed."""
    lab, home, _ = regions()
    zones = [host.zone for host in lab.hosts if host.serves and host.region == home]
    if zone not in zones:
        raise Problem(f"the active region {home} has no zone {zone!r}", f"choose one of {', '.join(zones)}", code=2)
    report = Report("drill", 1)
    try:
        with report.step(f"Cut off zone {zone}, measure, and bring it back") as step:
            run = _run(
                report, "zone_drill", {"drill_zone": zone, "confirm": zone}, step.echo, f"{LAB} drill --zone {zone}"
            )
            require_started(run)
            step.note = run.record["verdict"]
    except Problem as problem:
        report.fail(problem)
        return 1
    except KeyboardInterrupt:
        print(f"\nInterrupted. {LAB} status shows whether the zone is back.")
        return 130
    return _summarize({"Zone drill": run})


def _summarize(runs: dict[str, Run]) -> int:
    for title, run in runs.items():
        rows = [row for row in summary.rows(run.record, run.directory) if row[0] not in ("Record", "Other files")]
        print(f"\n{title}\n{summary.text(rows)}")
    return 0 if all(run.record["verdict"] == "passed" for run in runs.values()) else 1


def arm(lab: hosts.Lab, region: str) -> None:
    """Arm automatic failover in the active region."""
    if not inventory.WITNESS.exists():
        raise Problem("the lab has no witness", f"{LAB} up --witness adds one")
    command = [*hosts.ssh_command(lab, host_in(lab, region)), "sudo", "holdfast", "region", "auto", "on"]
    with explained("automatic failover cannot be armed", REPAIR):
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)
    if done.returncode != 0:
        raise Problem.of("automatic failover cannot be armed", done, REPAIR)


def regions() -> tuple[hosts.Lab, str, str]:
    """The lab, its active region and its standby."""
    if os.geteuid() != 0:
        raise Problem("a drill kills the lab's containers, which needs root", "run the same command with sudo")
    lab = hosts.existing()
    names = {host.region for host in lab.hosts if host.serves}
    if len(names) != 2:
        raise Problem(
            f"a drill needs two regions, and the lab has {len(names)}",
            f"undo your changes to {paths.shown(inventory.HOSTS_FILE)}",
        )
    if (active := serving(lab)) not in names:
        health = f"{LAB} ssh {host_in(lab, lab.active_at_first).name} sudo holdfast health"
        fix = f"{LAB} create starts stopped hosts; then {health} shows the next command"
        raise Problem(f"a drill needs exactly one active region, but writes are accepted by {active}", fix)
    return lab, active, (names - {active}).pop()


def _check_health(lab: hosts.Lab, home: str, standby: str) -> None:
    if stopped := [host for host in lab.hosts if not hosts.running(host.name)]:
        # If the whole standby region is off, it may be the former active region, which must not be deployed to until it
        # replicates again.
        whole = all(host in stopped for host in lab.hosts if host.serves and host.region == standby)
        fix = f"{LAB} create, then {LAB} drill" if whole else f"{LAB} repairs the lab"
        raise Problem(f"these hosts are stopped: {', '.join(host.name for host in stopped)}", fix)
    wait(f"every node of {home} to be in the quorum", READY_SECONDS, lambda: in_sync(lab, home, "primary"))
    follow = f"{DEPLOY} run dr_follow -e to={standby} -e reason=lab-repair -e replay=none"
    wait(f"{standby} to replicate from {home}", READY_SECONDS, lambda: in_sync(lab, standby, "replica"), follow)


def runbook(report: Report, name: str, to: str, show: Callable[[str], None], **more: object) -> Run:
    """Run a runbook as a drill. `show` gets its progress lines, and its summary if it failed."""
    return _run(report, name, {"to": to, "drill": True, **more}, show, f"{LAB} drill")


def _run(report: Report, name: str, arguments: dict[str, object], show: Callable[[str], None], typed: str) -> Run:
    before = set(EVIDENCE.glob(f"*-{name}"))
    variables = {"reason": "a drill on the lab", **arguments}
    command = [
        str(ansible("ansible-playbook")),
        f"runbooks/{name}.yml",
        "-i",
        str(paths.INVENTORY),
        "-e",
        json.dumps(variables),
    ]
    env = playbook.playbook_environment() | playbook.COLLECTIONS | playbook.with_progress(report.log_path)
    env["HOLDFAST_COMMAND"] = typed
    progress: list[str] = []
    ending: list[str] = []

    def on_line(line: str) -> None:
        if ending or line.startswith(("Verdict:", "Cause:")):
            ending.append(line)
        elif line:
            progress.append(line)
            show(line)

    code = report.stream(command, on_line, cwd=paths.ROOT, env=env, stdin=subprocess.DEVNULL)
    made = sorted(set(EVIDENCE.glob(f"*-{name}")) - before)
    if not made:
        output = last_lines("\n".join(ending or progress), 12)
        raise Problem(
            f"{name} did not start (exit code {code})", "fix the cause above, then run the same command again", output
        )
    try:
        run = Run(made[-1], json.loads((made[-1] / "record.json").read_text()))
    except (OSError, ValueError) as problem:
        raise Problem(f"cannot read {made[-1]}/record.json: {problem}", "see the runbook's output in the log") from None
    if run.record["verdict"] != "passed":
        for line in ending:
            show(line)
    return run


def require_started(run: Run) -> None:
    """Stop if the drill did not start. The lab is then as it was, and needs no repair."""
    if word := unstarted(run.record):
        name = run.record["runbook"]
        again = "run the same command again"
        if name == "dr_failback":  # a new round would start from the other region
            again = f"{DEPLOY} run {name} -e to={run.record['arguments']['to']} -e reason=lab-repair -e replay=none"
        raise Problem(f"the {name} drill was {word}; the log ends with the cause", f"fix that, then {again}")


def expect(lab: hosts.Lab, region: str, run: Run) -> None:
    """Stop unless the drill made `region` the active one."""
    require_started(run)
    if (active := serving(lab)) != region:
        # The suggested command omits drill=true, because a drill's client needs a region that is serving.
        fix = f"{DEPLOY} run {run.record['runbook']} -e to={region} -e reason=lab-repair"
        if run.record["runbook"] == "dr_failover":
            fix += (
                " -e "
                f"accept_unfenced={next(host.region for host in lab.hosts if host.serves and host.region != region)}"
            )
        raise Problem(
            f"{region} should be active, but writes are accepted by {active}; see {run.directory}/report.html", fix
        )


def power_on(report: Report, lab: hosts.Lab, region: str) -> None:
    """Start the region's hosts, and wait until its edges are up and reject clients."""
    report.command(
        [sys.executable, str(paths.ROOT / "bin/lab"), "create"], cause="the hosts did not start", fix=f"{LAB} create"
    )
    own = [edge for edge in edges.of(lab) if edge.region == region]
    closed = smoke_test.CLOSED - {"no answer"}
    wait(
        f"{region} to boot and reject clients",
        BOOT_SECONDS,
        lambda: all(edges.health(edge, "cp") in closed for edge in own),
    )


def serving(lab: hosts.Lab) -> str:
    """Like edges.serving, but retried: on a busy machine an edge can miss one health check."""
    end = time.monotonic() + READY_SECONDS
    while (active := edges.serving(lab)) == "no region" and time.monotonic() < end:
        time.sleep(0.5)
    return active


def host_in(lab: hosts.Lab, region: str) -> hosts.Host:
    return next(host for host in lab.hosts if host.serves and host.region == region)


def node_status(lab: hosts.Lab, region: str) -> "dict[str, NodeStatus]":
    """The region's nodes by name, from `holdfast region status`; empty if that fails."""
    command = [*hosts.ssh_command(lab, host_in(lab, region)), "sudo", "holdfast", "region", "status"]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)
    if done.returncode != 0:
        return {}
    status: RegionStatus = json.loads(done.stdout)
    return status["nodes"]


def in_sync(lab: hosts.Lab, region: str, role: str, keys: int = 0) -> bool:
    """Whether every node of the region has `role`, is in the state `member`, and holds at least `keys` keys.

    Replicas must also be connected, and lag by less than LAG_SECONDS.
    """
    nodes = node_status(lab, region)
    return len(nodes) == 3 and all(
        (node.get("role"), node.get("state"), node.get("link")) == (role, "member", "-" if role == "primary" else "up")
        and int(node.get("keys") or 0) >= keys
        and (role == "primary" or ((lag := node.get("lag_seconds")) is not None and lag < LAG_SECONDS))
        for node in nodes.values()
    )


def wait_in_sync(lab: hosts.Lab, region: str, role: str, keys: int = 0) -> None:
    seconds = SYNC_SECONDS if keys else BOOT_SECONDS
    wait(f"every {role} of {region} to be in sync", seconds, lambda: in_sync(lab, region, role, keys))


def wait(what: str, seconds: float, condition: Callable[[], bool], fix: str = REPAIR) -> None:
    end, error = time.monotonic() + seconds, ""
    while True:
        try:
            if condition():
                return
        except (OSError, ValueError, subprocess.SubprocessError) as problem:
            error = f" (last error: {problem})"
        if time.monotonic() > end:
            raise Problem(f"timed out after {seconds:g} s waiting for {what}{error}", fix)
        time.sleep(1)
