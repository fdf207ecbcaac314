"""What replacing a host comes to, and who is let in: the shipped role's own plugins and tasks, on hosts that are made up."""

import json
import os
import subprocess

import pytest
from own_host import PATH, OwnHost
from role_modules import load
from runs import ROOT

LOOK, PLAN = load("upkeep", "upkeep_look"), load("upkeep", "upkeep_replacement", "filter_plugins")
NAMES = ("a1", "b1", "c1")
ADDRESSES = {"a1": "192.0.2.11", "b1": "192.0.2.12", "c1": "192.0.2.13", "d1": "192.0.2.14", "o1": "192.0.2.15"}
SERVICE = 'x-settings: &settings\n  REGION: "east"\n  NODES: db_g1=192.0.2.11:6379,db_g2=192.0.2.12:6379,db_g3=[2001:db8::3]:6379\n'


def regions(**moved: str) -> dict:
    at = ADDRESSES | moved
    east = [{"name": f"db_g{number}", "host": host, "address": at[host], "port": 6379} for number, host in enumerate(NAMES, 1)]
    west = [{"name": f"db_g{number}", "host": "d1", "address": at["d1"], "port": 6378 + number} for number in (1, 2, 3)]
    return {"east": {"nodes": east}, "west": {"nodes": west}}


def deployed(host: str) -> dict:
    held = [node["name"] for region in regions().values() for node in region["nodes"] if node["host"] == host]
    region = "west" if host == "d1" else "east" if held else ""
    nodes = {node["name"]: f"{node['address']}:6379" for node in regions()[region]["nodes"]} if region else {}
    return {"deployed": True, "work": "", "recorded": held, "region": region, "nodes": nodes}


EMPTY = {"deployed": False, "work": "", "restart": "", "control": False, "recorded": [], "region": "", "nodes": {}, "access": {}}


def plan(host: str, serving: str = "east", moved: dict | None = None, **others: dict | None) -> dict:
    """What the shipped filter makes of hosts that are as deployed, but for those that are given otherwise; None: it does not answer."""
    told = {name: look for name in ADDRESSES if (look := others.get(name, deployed(name))) is not None}
    moved = moved or {}
    return PLAN.upkeep_replacement(told, host, ADDRESSES | moved, regions(**moved), serving)


def test_an_empty_host_takes_its_place_and_an_old_one_leaves_first():
    empty = plan("b1", b1=EMPTY)
    assert (empty["refusal"], empty["lives"], empty["before"], empty["nodes"], empty["votes"]) == ("", False, "", ["db_g2"], True)
    assert plan("b1")["lives"]
    assert not plan("b1", b1=deployed("b1") | {"work": "replace"})["lives"], "a run that was interrupted goes on"


def test_another_host_is_asked_that_answers():
    assert plan("a1", a1=EMPTY)["asked"] == "b1"
    assert plan("a1", a1=EMPTY, b1=None)["asked"] == "c1"
    assert plan("a1", a1=EMPTY, b1=EMPTY)["asked"] == "c1", "one that is new itself knows nothing"


def test_a_new_address_is_noticed_and_the_old_one_named():
    assert plan("b1", moved={"b1": "192.0.2.99"}, b1=EMPTY)["before"] == "192.0.2.12"


def test_the_old_machine_is_reached_at_its_recorded_ssh_host():
    moved = {"moved": {"b1": "192.0.2.99"}, "b1": EMPTY}
    assert plan("b1", **moved)["before_ssh"] == "192.0.2.12"
    assert plan("b1", **moved, a1=deployed("a1") | {"access": {"db_g2": {"ssh": "b1.example.net"}}})["before_ssh"] == "b1.example.net"


def test_the_standby_and_the_host_for_operations_need_no_votes():
    assert (plan("d1", d1=EMPTY)["votes"], plan("d1", d1=EMPTY)["refusal"]) == (False, "")
    assert (plan("o1", o1=EMPTY)["nodes"], plan("o1", o1=EMPTY)["refusal"]) == ([], "")


@pytest.mark.parametrize(
    ("given", "says"),
    [
        ({"moved": {"b1": "192.0.2.13"}, "b1": deployed("c1")}, "b1 and c1 share"),
        ({"b1": deployed("c1")}, "db_g3. Fix ansible_host"),
        ({"b1": deployed("b1") | {"region": "west"}}, "region west. Fix ansible_host"),
        ({"serving": "", "b1": EMPTY}, "runbooks/open_region.yml"),
        ({"a1": None, "c1": None, "b1": EMPTY}, "No other host"),
    ],
)
def test_what_cannot_be_is_refused_with_its_cure(given, says):
    assert says in plan("b1", **given)["refusal"]


def test_an_address_that_was_changed_at_one_place_only_is_refused():
    told = {name: deployed(name) for name in ADDRESSES} | {"b1": EMPTY}
    refusal = PLAN.upkeep_replacement(told, "b1", ADDRESSES | {"b1": "192.0.2.99"}, regions(), "east")["refusal"]
    assert "192.0.2.12" in refusal and "192.0.2.99" in refusal


def test_a_host_is_known_by_what_lies_on_it(tmp_path):
    assert LOOK.look(tmp_path, "/etc/holdfast/upkeep") == EMPTY
    for name in ("etc/holdfast/tls", "etc/holdfast/redis/db_g2", "opt/holdfast"):
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "etc/holdfast/redis/db_g2/recorded").touch()
    (tmp_path / "etc/holdfast/upkeep").write_text("replace\n")
    (tmp_path / "opt/holdfast/app.yaml").write_text(SERVICE)
    found = LOOK.look(tmp_path, "/etc/holdfast/upkeep")
    assert (found["deployed"], found["work"], found["recorded"], found["region"]) == (True, "replace", ["db_g2"], "east")
    assert found["nodes"]["db_g2"] == "192.0.2.12:6379" and len(found["nodes"]) == 3


HOSTS = """
all:
  hosts:
    b1:
      ansible_host: 127.0.0.1
      ansible_port: 2222
      ansible_ssh_common_args: -o UserKnownHostsFile=/run/known_hosts -o GlobalKnownHostsFile=none
"""
LOGIN = {"ansible.builtin.import_role": {"name": "region", "tasks_from": "login"}, "run_once": True}


def test_an_old_ssh_key_is_named_with_its_cure_and_never_passed_over(tmp_path):
    own = OwnHost(tmp_path / "own")
    try:
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / "old"], check=True)
        old, key = (path.read_text().split()[:2] for path in (tmp_path / "old.pub", own.etc / "ssh/ssh_host_ed25519_key.pub"))
        server = own.serve_ssh("-f", "/dev/null", known=tmp_path / "old.pub")
        (own.place / "hosts.yml").write_text(HOSTS)
        (own.place / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [LOGIN]}]))

        def login(known: list[str]) -> tuple[int, str]:
            """What the shipped tasks say when this is what is known of the host."""
            line = f"[127.0.0.1]:2222 {' '.join(known)}\n" if known else ""
            assert own.run("sh", "-c", "cat > /run/known_hosts", input=f"# the hosts\n{line}").returncode == 0
            env = os.environ | {"ANSIBLE_ROLES_PATH": f"{ROOT}/roles", "ANSIBLE_NOCOLOR": "1", "PATH": PATH}
            done = own.run(ROOT / ".venv/bin/ansible-playbook", "-i", "hosts.yml", "play.json", "-e", "host=b1", env=env)
            return done.returncode, " ".join((done.stdout + done.stderr).split())

        code, said = login(key)
        assert code == 0, said
        code, said = login(old)
        assert code != 0 and "line 2 of /run/known_hosts" in said and "ssh-keygen -f /run/known_hosts -R" in said, said
        code, said = login([])
        assert code != 0 and "is not known" in said, said
        server.terminate()
        server.wait()
        code, said = login(key)
        assert code != 0 and "b1 does not accept SSH at 127.0.0.1" in said, said
    finally:
        own.close()
