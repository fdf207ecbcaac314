"""Reports the state of the lab's Redis nodes, and repairs those that lost their data."""

import concurrent.futures
import json
import shlex
import subprocess
import time

from holdfast_ops.errors import Problem
from holdfast_ops.paths import LAB

from ..progress import Report
from . import edges, hosts

HEALTHY_SECONDS = 300
STATE_SCRIPT = """for n in $(docker ps --format '{{.Names}}' --filter name=^db_g | sort); do
    docker exec $n redis-cli --raw role | grep -qx slave && state=replica ||
        state=$(docker exec $n redis-cli hget holdfast:guard state)
    echo "$n $state"
done"""


def states(lab: hosts.Lab) -> dict[str, str]:
    """Map each running zone host to its nodes' states: `db_g1 replica`, a guard state such as `db_g1 member`, or
    `no answer`.
    """

    def query(host: hosts.Host) -> str:
        try:
            done = subprocess.run(
                [*hosts.ssh_command(lab, host), "sudo", "sh", "-c", shlex.quote(STATE_SCRIPT)],
                capture_output=True,
                text=True,
                timeout=10,
            )
        except subprocess.TimeoutExpired:
            return "no answer"
        return ", ".join(done.stdout.splitlines()) or "no answer"

    serving = [host for host in lab.hosts if host.serves and hosts.running(host.name)]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return dict(zip([host.name for host in serving], pool.map(query, serving), strict=True))


def heal(report: Report, lab: hosts.Lab) -> str:
    """Run `holdfast repair --all`: a node that came back empty is filled from the others and votes again.

    Returns a note for the progress line.
    """
    active = edges.active_region(lab)
    first = next(host for host in lab.hosts if host.serves and host.region == active)
    output = report.command(
        [*hosts.ssh_command(lab, first), "sudo", "holdfast", "repair", "--all"],
        cause="a node could not be repaired",
        fix=f"see the error above; run {LAB} again, or {LAB} down to start over without data",
    )
    events = [json.loads(line) for line in output.splitlines() if line.startswith("{")]
    ended = next((event for event in events if event.get("event") == "REPAIR_FINISHED"), None)
    if ended is None:
        raise Problem(
            "holdfast repair reported no result", f"{LAB} ssh {first.name} sudo docker logs app_cp_1 shows more", output
        )
    return f"{', '.join(ended['healed'])} healed" if ended["healed"] else "none"


def wait_until_healthy(lab: hosts.Lab) -> None:
    """Wait until a backup and `holdfast health` pass on every zone's host.

    A snapshot's last backup is old, and the first one after booting can fail. Either would raise an alert minutes
    later.
    """
    check = "systemctl start --all 'holdfast-backup@*.service' && holdfast health"
    deadline = time.monotonic() + HEALTHY_SECONDS
    for host in filter(lambda host: host.serves, lab.hosts):
        while (done := hosts.docker("exec", host.name, "sh", "-c", check)).returncode != 0:
            if time.monotonic() > deadline:
                raise Problem.of(
                    f"{host.name} is not healthy after {HEALTHY_SECONDS} s", done, f"{LAB} repairs the lab"
                )
            time.sleep(2)
