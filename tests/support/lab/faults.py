"""Faults to inject into the lab, each with the finding that `holdfast health` must report.

Tests run each finding's suggested fix.
"""

import json
import os
import re
import subprocess
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from cryptography import x509
from cryptography.hazmat.primitives import serialization

from tests.support import ROOT
from tests.support.authority import Authority, pem
from tests.support.lab.clients import USERS_ENVIRONMENT, vault
from tests.support.lab.regions import start_hosts
from tests.support.lab.scripts import script_command
from tests.support.waiting import wait_on_lab

DATA = "/srv/holdfast/redis"
ANSIBLE = {"PATH": f"{ROOT}/.venv/bin:{os.environ['PATH']}"}
Action = Callable[..., object]


@dataclass(frozen=True)
class Fault:
    """A fault, and the finding (`code`, `node`) that `holdfast health` must report on `host`.

    - `alert`: the alert that must fire; empty if none fires within a test's duration.
    - `extra_arguments`: appended to the suggested command.
    - `external_fix`: removes a cause outside Holdfast, which the suggested command can only diagnose.
    - `cleanup`: runs after the test.
    - `zone`: a zone whose clients are affected, so it gets no test load.
    - `pages`: whether a critical alert must fire.
    - `short`: whether the default test run (bin/test) covers this fault too.
    """

    name: str
    host: str
    inject: Action
    code: str
    alert: str = ""
    node: str = ""
    extra_arguments: str = ""
    external_fix: Action | None = None
    cleanup: Action | None = None
    zone: str = ""
    pages: bool = False
    short: bool = False


def on(host: str, command: str) -> Action:
    """An action that runs a shell command on `host`. Each `<lab-x>` in it is replaced by that host's address."""
    return lambda lab: lab.host(host).check_output(
        re.sub("<(lab-.*?)>", lambda found: lab.hosts[found[1]]["address"], command)
    )


def _expire(lab) -> None:
    """Give a node a certificate from the lab's CA that expired yesterday."""
    authority, secret = Authority("any"), vault()["vault_pki_ca_passphrase"].encode()
    key = serialization.load_pem_private_key((ROOT / ".lab/pki/ca.key").read_bytes(), secret)
    authority.key, authority.name = key, x509.load_pem_x509_certificate((ROOT / ".lab/pki/ca.pem").read_bytes()).subject
    host = lab.host("lab-b1")
    for name, made in zip(
        ("crt", "key"), authority.issue(["lab-b1", lab.hosts["lab-b1"]["address"]], days=-1), strict=True
    ):
        host.check_output(f"cat > /etc/holdfast/tls/redis_node/tls.{name} << 'END'\n{pem(made)}END")
    host.check_output("docker restart db_g2")


def _remove_leftover(lab) -> None:
    """Free disk space as an operator would: remove an old restore's data directory with leftovers.yml."""
    leftover = f"lab-b1 directory {DATA}/db_g2.before-20260101T000000Z-restore_node"
    _run_locally(
        f"""ansible-playbook playbooks/leftovers.yml -i inventories/lab -e '{json.dumps({"remove": [leftover]})}'"""
    )


def _block_log(lab) -> None:
    """Suspend dockerd so that nothing reads container logs, then fill the log buffers with requests for long keys."""
    lab.host("lab-b1").check_output("kill -STOP $(pidof dockerd)")

    def flood(number: int) -> None:
        client = lab.client()
        client.headers["X-Holdfast-Handover"] = "no"  # the flood slows the zone, and must not move to another
        for count in range(1500):
            client.post(f"{lab.edges[1]['ap']}/write/{number}-{count}-{'k' * 400}", data="", timeout=10)

    with ThreadPoolExecutor(6) as pool:
        list(pool.map(flood, range(6)))


FILL = script_command("fill_data_disk.sh", DATA)
EMPTY = script_command("restore_data_disk.sh", DATA)
DAMAGE = script_command("damage_aof.sh", DATA)
LOCK_OUT = script_command("wrong_password.sh")
AHEAD = script_command("clock_ahead.sh")
ON_TIME = script_command("clock_on_time.sh")
TOO_SMALL = script_command("lower_maxmemory.sh")
CUT = """nft -f - << 'END'
table inet cut { chain in { type filter hook prerouting priority -400; ip saddr <lab-c1> drop; }; }
END"""

FAULTS = [
    Fault("a killed node", "lab-b1", on("lab-b1", "docker kill db_g2"), "NodeDown", "NodeDown", "db_g2", short=True),
    Fault("a paused node", "lab-c1", on("lab-c1", "docker pause db_g3"), "NodeDown", "NodeDown", "db_g3"),
    Fault(
        "a node without its data",
        "lab-b1",
        on("lab-b1", "docker exec db_g2 redis-cli flushall"),
        "NodeNotVoting",
        node="db_g2",
        short=True,
    ),
    Fault(
        "a stopped replicator",
        "lab-c1",
        on("lab-c1", "docker stop app_replicate"),
        "ContainerDown",
        "HighStaleness",
        short=True,
    ),
    Fault("a stopped edge", "lab-b1", on("lab-b1", "docker kill edge"), "ContainerDown", "EdgeDown", zone="b"),
    Fault("a wrong password", "lab-b1", on("lab-b1", LOCK_OUT), "NodeDown", "CircuitBreakerOpen", "db_g2"),
    Fault(
        "an expired certificate",
        "lab-b1",
        _expire,
        "NodeDown",
        "NodeDown",
        "db_g2",
        extra_arguments="-e confirm=leaves",
    ),
    Fault(
        "a full disk",
        "lab-b1",
        on("lab-b1", FILL),
        "NodeDiskWriteFailed",
        "NodeDown",
        "db_g2",
        external_fix=_remove_leftover,
        cleanup=on("lab-b1", EMPTY),
    ),
    Fault(
        "a damaged log",
        "lab-b1",
        on("lab-b1", DAMAGE),
        "NodeDiskWriteFailed",
        "NodeDown",
        "db_g2",
        extra_arguments="-e confirm=db_g2",
    ),
    Fault(
        "a cut network between two zones",
        "lab-b1",
        on("lab-b1", CUT),
        "NodeDown",
        "CircuitBreakerOpen",
        "db_g3",
        external_fix=on("lab-b1", "nft delete table inet cut"),
    ),
    Fault(
        "a lost host",
        "lab-b1",
        lambda _lab: subprocess.run(["docker", "kill", "lab-c1"], check=True, capture_output=True),
        "NodeDown",
        "HostDown",
        "db_g3",
        external_fix=start_hosts,
        zone="c",
    ),
    Fault(
        "a clock ahead",
        "lab-b1",
        on("lab-b1", AHEAD),
        "NodeClockWrong",
        "NodeClockWrong",
        "db_g2",
        external_fix=on("lab-b1", ON_TIME),
    ),
    Fault(
        "a blocked log",
        "lab-a1",
        _block_log,
        "LogBlocked",
        "LogBlocked",
        external_fix=on("lab-b1", "systemctl restart docker"),
        zone="b",
        pages=True,
    ),
    Fault(
        "a full memory",
        "lab-b1",
        on("lab-b1", TOO_SMALL),
        "NodeMemoryNearlyFull",
        node="db_g2",
        external_fix=on("lab-b1", "docker restart db_g2"),
    ),
]


def health(lab, host_name: str) -> dict[str, dict]:
    """The findings of `holdfast health` on that host, keyed by code and node."""
    result = lab.host(host_name).run("holdfast health --json")
    assert result.rc in (0, 3, 4), result.stderr
    return {
        " ".join([f["code"], f["labels"].get("node", "")]).strip(): f for f in json.loads(result.stdout)["findings"]
    }


def wait_for_finding(lab, fault: Fault) -> dict:
    """Wait until `holdfast health` reports the fault, and return the finding."""
    name = f"{fault.code} {fault.node}".strip()
    seen: dict[str, dict] = {}
    wait_on_lab(name, lambda: seen.update(health(lab, fault.host)) or name in seen, 60)
    return seen[name]


def apply_fix(lab, fault: Fault, finding: dict) -> None:
    """Run the finding's suggested command.

    Playbooks run on the control machine, and other commands on the host that the finding names.
    """
    address, command = re.fullmatch(r"(?:on (\S+): )?(.*)", finding["next"]).groups()
    by_address = {host["address"]: name for name, host in lab.hosts.items()}
    if command.startswith("bin/holdfast-deploy "):
        _run_locally(f"{command} {fault.extra_arguments}")
    elif not fault.external_fix:
        lab.host(by_address[address] if address else fault.host).check_output(command)
    if fault.external_fix:
        fault.external_fix(lab)


def _run_locally(command: str) -> None:
    done = subprocess.run(
        ["sh", "-c", command], cwd=ROOT, env=USERS_ENVIRONMENT | ANSIBLE, capture_output=True, text=True
    )
    assert done.returncode == 0, f"{command}\n{done.stdout[-4000:]}{done.stderr[-1000:]}"


def is_healthy(lab, host_name: str) -> bool:
    """Whether the host has no finding with a code from FAULTS.

    Other findings are ignored, because alerts take time to resolve.
    """
    return not {finding["code"] for finding in health(lab, host_name).values()} & {fault.code for fault in FAULTS}
