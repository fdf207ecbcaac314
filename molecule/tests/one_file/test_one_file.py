"""Three empty servers are deployed from a one-file inventory, get a standby, and one moves to another address.

Holdfast is installed with pip and logs in as root. Regions and zones are named as a cloud provider would name them.
Each test continues from the one before. The lab's hosts are recreated for them, and removed afterwards.
"""

import re

from tests.support.lab.measured import measured
from tests.support.lab.own_servers import SITE, UNCHANGED, assert_node_count
from tests.support.lab.stored import Stored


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


def test_a_zone_moves_to_another_address_and_no_request_fails(user, tmp_path):
    stored = Stored(user, "moved")
    stored.write()
    user.replace_with_empty_host("lab-e1")
    with measured(user, tmp_path):
        user.edit_inventory(re.escape(user.hosts["lab-c1"]["address"]), user.hosts["lab-e1"]["address"])
        user.run_cli("run", "replace_host", "-i", "mine", "-e", "reason='a test of the lab' host=lab-c1 confirm=lab-c1")
    assert_node_count(user, 3)
    assert stored.missing() == []
    assert user.host("lab-c1").check_output("docker ps --quiet --filter name=^app_ --filter name=^db_") == "", (
        "the old machine still runs the service"
    )
