"""Three empty servers are deployed from a one-file inventory, get a standby, and one moves to another address.

Holdfast is installed by pip, logs in as root, and has a provider's names for regions and zones.
Each test continues from the one before. The lab's hosts are recreated for them, and removed afterwards.
"""

import re

from measured import measured
from own_servers import SITE, UNCHANGED, has_nodes
from stored import Stored

pytest_plugins = ["own_servers"]


def test_from_empty_servers_to_a_service(user):
    user.inits()
    said = user.types(*SITE)
    assert "no standby" in said and "18 reads ok" in said, said
    for log in (user.kept / "log").iterdir():  # all zones at once, as nothing served
        assert log.read_text().count("PLAY [Deploy the app instances and edges]") == 1
    client = user.client()
    for url in (edge[face] for edge in user.edges for face in ("cp", "ap")):
        written = client.post(f"{url}/write/greeting", data=f"from {url}", timeout=10)
        session = {name: value for name, value in written.headers.items() if name == "X-Session-Token"}
        read = client.get(f"{url}/read/greeting", headers=session, timeout=10)
        assert read.json()["value"] == f"from {url}", (written.text, read.text)
    for command in ("verify", "health"):
        user.types(command, "-i", "mine")
    assert UNCHANGED.search(user.types("site", "-i", "mine"))


def test_a_standby_and_public_names_are_an_edit(user):
    user.adds_standby()
    user.types(*SITE)
    has_nodes(user, 3)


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
