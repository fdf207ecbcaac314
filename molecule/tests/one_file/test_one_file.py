"""Three empty servers are deployed from a one-file inventory and get a standby.

The region then grows to five zones, shrinks to three again, and a zone moves to another address.
Holdfast is installed with pip and logs in as root. Regions and zones are named as a cloud provider would name them.
Each test continues from the one before. The lab's hosts are recreated for them, and removed afterwards.
"""

import re

from tests.support.lab.measured import RATE, measured
from tests.support.lab.own_servers import CHANGE, MORE, SITE, UNCHANGED, assert_node_count
from tests.support.lab.rotations import kill_at
from tests.support.lab.stored import Stored
from tests.support.lab.watched import no_new_alerts

#: At the full rate, five zones and their standby leave two cores no time for the runbook's commands on the hosts, and a
#: write can time out.
FIVE_ZONE_RATE = RATE / 2


def test_site_turns_empty_servers_into_a_working_service(user):
    user.init_inventory()
    output = user.run_cli(*SITE)
    assert "no standby" in output and "18 reads ok" in output, output
    for log in (user.state_directory / "log").iterdir():  # a first deployment sets up all zones in one batch
        assert log.read_text().count("PLAY [Deploy the app instances and edges]") == 1
    client = user.client()
    for url in (edge[mode] for edge in user.edges for mode in ("cp", "ap")):
        written = client.post(f"{url}/write/greeting", data=f"from {url}", timeout=10)
        session = {name: value for name, value in written.headers.items() if name == "X-Session-Token"}
        read = client.get(f"{url}/read/greeting", headers=session, timeout=10)
        assert read.json()["value"] == f"from {url}", (written.text, read.text)
    for command in ("verify", "health"):
        user.run_cli(command, "-i", "mine")
    assert UNCHANGED.search(user.run_cli("site", "-i", "mine"))


def test_standby_and_dns_are_added_by_editing_the_inventory(user):
    user.add_standby()
    user.run_cli(*SITE)
    assert_node_count(user, 3)


def test_adding_two_zones_resumes_after_a_kill_and_fails_no_request(user, tmp_path):
    stored = Stored(user, "three")
    stored.write()
    with no_new_alerts(user), measured(user, tmp_path, FIVE_ZONE_RATE, "three zones to five, interrupted once"):
        user.add_zones()
        assert "runbooks/change_zones.yml" in user.run_cli(*SITE, fails=True)
        kill_at("Wait up to 30 seconds for the membership", [user.deploy, *CHANGE, "-v"], **user.process_options)
        assert "running change_zones on lab-b1" in user.run_cli(*SITE, fails=True)
        user.run_cli(*CHANGE)
    assert_node_count(user, 5)
    assert stored.missing() == []


def test_two_zones_are_removed_and_no_request_fails(user, tmp_path):
    stored = Stored(user, "five")
    stored.write()
    with no_new_alerts(user), measured(user, tmp_path, FIVE_ZONE_RATE, "five zones to three"):
        user.edit_inventory("^ +lab-e1: .*\n", "")
        assert "The inventory has 4 nodes" in user.run_cli(*CHANGE, fails=True)
        user.edit_inventory("^ +lab-ops1: .*\n", "")
        user.run_cli(*CHANGE)
    assert_node_count(user, 3)
    assert stored.missing() == []
    for name in MORE:
        assert user.host(name).check_output("docker ps --all --quiet") == ""
        assert ".before-" in user.host(name).check_output("ls /srv/holdfast/redis")
    assert user.host("lab-dr1").check_output("docker ps --all --quiet --filter 'name=db_g[45]'") == ""
    assert UNCHANGED.search(user.run_cli(*SITE))


def test_a_zone_moves_to_another_address_and_no_request_fails(user, tmp_path):
    stored = Stored(user, "moved")
    stored.write()
    user.replace_with_empty_host("lab-e1")
    with measured(user, tmp_path, figure="moving a zone to another address"):
        user.edit_inventory(re.escape(user.hosts["lab-c1"]["address"]), user.hosts["lab-e1"]["address"])
        user.run_cli("run", "replace_host", "-i", "mine", "-e", "reason='a test of the lab' host=lab-c1 confirm=lab-c1")
    assert_node_count(user, 3)
    assert stored.missing() == []
    assert user.host("lab-c1").check_output("docker ps --quiet --filter name=^app_ --filter name=^db_") == "", (
        "the old machine still runs the service"
    )
