"""Three empty servers and one file of decisions come to a service, get a standby, grow to five zones and shrink again.

Holdfast is installed by pip, logs in as root, and has a provider's names for regions and zones.
Each test goes on where the one before has ended. The lab's hosts are made anew for them, and removed.
"""

import re
import subprocess

import pytest
from clients import ROOT, USERS_ENVIRONMENT
from holdfast_cli import paths
from holdfast_cli.lab import hosts
from measured import measured
from own_servers import Own, make_hosts
from regions import region_status
from rotations import kill_at
from stored import Stored
from watched import nobody_woken

SERVERS, MORE = {"lab-a1": "1", "lab-b1": "2", "lab-c1": "3"}, {"lab-ops1": "4", "lab-e1": "5"}
REGION = "eu-central-1"
SITE = ("site", "-i", "mine", "--accept-host-keys")
CHANGE = ("run", "change_zones", "-i", "mine", "-e", f"reason='a test of the lab' confirm={REGION}")
UNCHANGED = re.compile(r"Run playbooks/site.yml +changed=0 ")


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    make_hosts()
    own = Own(tmp_path_factory.mktemp("user"))
    own.installs()
    yield own
    subprocess.run([ROOT / "bin/lab", "down"], env=USERS_ENVIRONMENT, check=True, capture_output=True)


def test_from_empty_servers_to_a_service(user):
    given = [f"--host={name},{user.hosts[name]['address']},{REGION},{zone}" for name, zone in SERVERS.items()]
    given += ["--user=root", f"--key={paths.SSH_KEY}", f"--admins={hosts.address_prefix()}.1"]
    user.types("init", "mine", *given, "--domain=none", "--clients=any", "--backups=operations")
    assert len(user.file.read_text().splitlines()) <= 30
    user.says_that_hosts_are_containers()
    said = user.types(*SITE)
    assert "no standby: losing the region means a restore" in said and "18 reads ok" in said, said
    for log in (user.kept / "log").iterdir():  # all zones at once, as nothing served
        assert log.read_text().count("PLAY [Every serving zone answers on both faces]") == 1
    client = user.client()
    for url in (edge[face] for edge in user.edges for face in ("cp", "ap")):
        written = client.post(f"{url}/write/greeting", data=f"from {url}", timeout=10)
        session = {name: value for name, value in written.headers.items() if name == "X-Session-Token"}
        read = client.get(f"{url}/read/greeting", headers=session, timeout=10)
        assert read.json()["value"] == f"from {url}", (written.text, read.text)
    for command in ("verify", "health"):
        user.types(command, "-i", "mine")
    assert UNCHANGED.search(user.types("site", "-i", "mine"))


def has_nodes(user, count: int) -> None:
    """So many vote, and their copies follow."""
    names, status = [f"db_g{number + 1}" for number in range(count)], region_status(user, "lab-a1")
    assert "changing" not in status
    assert {name: (one["state"], one["recorded_nodes"]) for name, one in status["nodes"].items()} == dict.fromkeys(names, ("member", names))
    assert {name: one["link"] for name, one in status["peers"].items()} == dict.fromkeys(names, "up")


def test_a_standby_and_public_names_are_an_edit(user):
    user.edits("^(?=    operations:)", f"        region_west:\n          hosts:\n{user.line('lab-dr1', '1')}")
    both = "{hosts: {lab-a1: {}, lab-dr1: {}}}"
    user.edits("monitors: .*", f"monitors: {both}\n    name_servers: {both}")
    user.edits("public_domain: .*", "public_domain: holdfast.test")
    user.says("small", app_replicas=1)  # six zones with two of each face keep two processors busy before any client comes
    user.types(*SITE)
    has_nodes(user, 3)


def test_two_zones_more_though_the_run_is_killed_and_no_request_fails(user, tmp_path):
    stored = Stored(user, "three")
    stored.write()
    with nobody_woken(user), measured(user, tmp_path):
        user.edits("^(?=        region_west:)", "".join(user.line(name, zone) for name, zone in MORE.items()))
        assert "runbooks/change_zones.yml" in user.types(*SITE, fails=True)
        kill_at("Wait for the change, or", [user.deploy, *CHANGE], **user.where)
        assert "runs change_zones on lab-b1" in user.types(*SITE, fails=True)
        user.types(*CHANGE)
    has_nodes(user, 5)
    assert stored.missing() == []


def test_two_zones_less_and_no_request_fails(user, tmp_path):
    stored = Stored(user, "five")
    stored.write()
    with nobody_woken(user), measured(user, tmp_path):
        user.edits("^ +lab-e1: .*\n", "")
        assert "The inventory has 4 nodes" in user.types(*CHANGE, fails=True)
        user.edits("^ +lab-ops1: .*\n", "")
        user.types(*CHANGE)
    has_nodes(user, 3)
    assert stored.missing() == []
    for name in MORE:
        assert user.host(name).check_output("docker ps --all --quiet") == ""
        assert ".before-" in user.host(name).check_output("ls /srv/holdfast/redis")
    assert user.host("lab-dr1").check_output("docker ps --all --quiet --filter 'name=db_g[45]'") == ""
    assert UNCHANGED.search(user.types(*SITE))


def test_a_zone_moves_to_another_address_and_no_request_fails(user, tmp_path):
    stored = Stored(user, "moved")
    stored.write()
    user.gets_empty("lab-e1")
    with measured(user, tmp_path):
        user.edits(re.escape(user.hosts["lab-c1"]["address"]), user.hosts["lab-e1"]["address"])
        user.types("run", "replace_host", "-i", "mine", "-e", "reason='a test of the lab' host=lab-c1 confirm=lab-c1")
    has_nodes(user, 3)
    assert stored.missing() == []
    assert user.host("lab-c1").check_output("docker ps --quiet --filter name=^app_ --filter name=^db_") == "", "the old machine"
