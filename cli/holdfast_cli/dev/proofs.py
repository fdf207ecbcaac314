"""The proofs: tests that take too long for the gate, in groups that do not depend on each other.

Keep a group within 45 minutes on two cores, and split one that outgrows that. Only the journey may take three hours.
"""

import os
from typing import NamedTuple

from holdfast_ops import paths

from .commands import PYTHON, ROLE_SCENARIOS, TOOLING, molecule, pytest

LAB = [PYTHON, f"{paths.ROOT}/bin/lab"]
SEEDS = os.environ.get("SIMULATION_SEEDS", "10000")
NODE_FAULTS = "node or password or certificate or disk or damaged"
GIVEN_CERTIFICATE = "molecule/tests/serving/test_given_certificate.py"
#: The group that every release runs on its own code, and its tests.
JOURNEY, JOURNEY_PARTS = "journey", "molecule/tests/journey"
#: Environment variables that tell the tests which group is running, and whether --resume was given.
GROUP_VARIABLE, RESUME_VARIABLE = "PROOF_GROUP", "PROOF_RESUME"


class Group(NamedTuple):
    about: str
    commands: list[list[str]]


def on_new_lab(about: str, *commands: list[str]) -> Group:
    """A group that first replaces this checkout's lab with a new one, and leaves that running for debugging."""
    return Group(about, [[*LAB, "reset"], *commands])


def with_witness(about: str, *commands: list[str]) -> Group:
    return Group(about, [[*LAB, "reset", "--witness"], *commands])


def automatic(selected: str) -> list[str]:
    return [*proof("automatic_failover"), "-x", "-k", selected]


def on_own_hosts(about: str, file: str, *options: str) -> Group:
    return Group(about, [pytest("-s", *options, f"molecule/tests/{file}.py")])


def proof(*names: str) -> list[str]:
    """Output is not captured, so that the log has the measurements of passing tests."""
    return pytest("-s", *(f"molecule/tests/proofs/test_{name}.py" for name in names))


def journey(*parts: str) -> list[str]:
    return pytest("-s", "-x", *(f"{JOURNEY_PARTS}/test_{part}.py" for part in parts))


def long(*arguments: str) -> list[str]:
    return pytest("-s", "-m", "long", *arguments)


GROUPS = {
    JOURNEY: Group(
        "from the last release, under load: upgrade, roll back, rotate, replace a host, fail over, restore, recover",
        [pytest("-s", "-x", JOURNEY_PARTS)],
    ),
    "service": Group(
        "10,000 simulation seeds; long integration tests",
        [["env", f"SIMULATION_SEEDS={SEEDS}", *pytest("app/tests/simulation")], long("app/tests/integration")],
    ),
    "tooling": Group(
        "the long tests of tests/", [long(tests) for tests in ("tests/restores", *TOOLING, "tests/repositories")]
    ),
    "client": Group(
        "each release's own tests; export and import of 250,000 keys; installation with pip", [long("tests/client")]
    ),
    "roles": Group("the roles' Molecule scenarios, one container each", [molecule(name) for name in ROLE_SCENARIOS]),
    "install": on_own_hosts(
        "from a Git URL: three servers, a standby, five zones and back, a new address", "one_file/test_one_file", "-x"
    ),
    "cloud": on_own_hosts(
        "minimal hosts in private networks behind NAT, a load balancer and a jump host", "one_file/test_cloud", "-x"
    ),
    "newest": on_own_hosts(
        "from a wheel, on the newest Python and ansible-core: deploy, failover, failback", "one_file/test_newest"
    ),
    "team": Group(
        "a second operator with a fresh clone: site, restore, failover, certificates, keys",
        [[*LAB, "down"], pytest("-s", "-x", "molecule/tests/one_file/test_team.py"), [*LAB, "down"]],
    ),
    "three_sites": on_own_hosts(
        "40 to 80 ms apart: a drill of each site, and the first is replaced", "one_file/test_three_sites", "-x"
    ),
    "upgrade": on_own_hosts(
        "from f06a5c5 and its example inventory to this tree, and back", "one_file/test_upgrade", "-k", "f06a5c5"
    ),
    "upgrade_pip": on_own_hosts(
        "from 78c018f, installed with pip, to this tree, and back", "one_file/test_upgrade", "-k", "78c018f"
    ),
    "upgrade_armed": Group(
        "the journey's first parts from 76714929: an upgrade with automatic failover armed, and a rollback",
        [["env", "UPGRADE_FROM=76714929", *journey("1_install", "2_upgrade", "3_roll_back", "clean_up")]],
    ),
    "switch": on_own_hosts("from the first release to data format 2, interrupted once", "proofs/test_switch", "-x"),
    "tokens": on_new_lab("adding, using and revoking a token with a prefix, under load", [*proof("tokens"), "-x"]),
    "tfstate": on_new_lab(
        "OpenTofu through lost replies, a lost zone, a switchover and a restore", [*proof("tfstate"), "-x"]
    ),
    "locks": on_new_lab(
        "commands and a watcher through a rollout, a lost zone and a switchover", proof("lock_unit", "locks")
    ),
    "serving": on_new_lab(
        "DNS, images, app instances, the checklist", long("molecule/tests/serving", f"--ignore={GIVEN_CERTIFICATE}")
    ),
    "edge": on_new_lab(
        "your own certificate; replacing an edge; a slow zone", long(GIVEN_CERTIFICATE), proof("edge", "slow_zone")
    ),
    "zone_loss": on_new_lab(
        "a lost zone, the firewall, the Compose quick start",
        molecule("reachability", "quick_try", "zone_loss"),
        long("molecule/tests/firewall"),
        long("molecule/tests/zone_loss"),
        [*LAB, "drill", "--zone", "b"],
        proof("runner_drills"),
    ),
    "mistakes": with_witness(
        "wrong inventory values and changes made by hand, under load; competing deployments", proof("mistakes")
    ),
    "failover": on_new_lab(
        "power loss, a partition, bin/drills", long("molecule/tests/failover"), proof("drills", "partition")
    ),
    "aborted_drills": with_witness(
        "region drills that are refused, fail, are interrupted or die", [*proof("aborted_drills"), "-x"]
    ),
    "distance": with_witness(
        "three HTTP libraries through a power loss, a link cut and a switchover, across 80 ms",
        [*proof("distance"), "-x"],
    ),
    "switchover": on_new_lab(
        "the control machine dies during a switchover across 80 ms", [*proof("lost_control_machine"), "-x"]
    ),
    "second_faults": with_witness("disaster runbooks while another component is broken", proof("second_faults")),
    "auto_drills": with_witness(
        "automatic failover: both faults, both directions", automatic("timed"), [*LAB, "drill", "--automatic"]
    ),
    "auto_quiet": with_witness(
        "no false failover under faults and changes; a manual failover that claims", automatic("not timed")
    ),
    "monitoring": on_new_lab(
        "scraping, notifications, health during an outage", proof("monitoring", "paging", "health_during_outage")
    ),
    "node_faults": on_new_lab(
        "each node fault raises its alert, and the suggested fix works", [*proof("faults"), "-k", NODE_FAULTS]
    ),
    "other_faults": on_new_lab(
        "the same for edges, hosts, the network and clocks", [*proof("faults"), "-k", f"not ({NODE_FAULTS})"]
    ),
    "links": on_new_lab("health and preflight on a link that drops large packets, or all", proof("broken_link")),
    "checklist": on_new_lab(
        "the production checklist's commands, log forwarding and the exercises", proof("checklist")
    ),
    "repair": on_new_lab("heal_data, find_slow, open_region", proof("repair_runbooks")),
    "bad_disk": on_new_lab("a node goes back to an old, altered copy of its data under load", proof("bad_disk")),
    "backup": on_new_lab("backups on the operations host, SFTP and S3", proof("backup", "backup_elsewhere")),
    "restore_node": on_new_lab("restoring a node under load", proof("restore")),
    "restore_region": on_new_lab("point-in-time restore of a region and of keys", proof("restore_region")),
    "versions": on_new_lab("rollouts and rollbacks under load", proof("deploy", "versions")),
    "replace_host": on_new_lab("replacing the standby and the operations host under load", proof("replace_host")),
    "old_host": on_new_lab("a replaced host returns during an interrupted replacement", proof("old_host_returns")),
    "update_hosts": with_witness(
        "patching under load; site.yml without Mitogen", proof("update_hosts", "plain_linear")
    ),
    "reboots": on_new_lab("a plain reboot, a power cut, a late clock, an automatic update of Docker", proof("reboots")),
    "upkeep": on_new_lab("outdated images are noticed, rebuilt and deployed under load", [*proof("upkeep"), "-x"]),
    "rotate_certificates": on_new_lab("rotating the CA under load", proof("rotate_certificates")),
    "year": on_new_lab(
        "four-minute certificates renew without a control machine; without renewal they fail", [*proof("year"), "-x"]
    ),
    "acme": on_new_lab("a certificate from pebble on every edge", [*proof("public_certificate"), "-x"]),
}
#: Group names from earlier releases, mapped to the group that they were merged into.
ALIASES = dict.fromkeys(("more_zones", "fewer_zones", "change_zones"), "install") | dict.fromkeys(
    ("upgrade_latest", "rotate_secrets", "recover"), JOURNEY
)


def listing(names: list[str]) -> str:
    width = max(map(len, GROUPS))
    return "\n".join(f"{name:<{width}}  {GROUPS[name].about}" for name in names)
