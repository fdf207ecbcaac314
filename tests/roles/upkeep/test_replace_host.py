"""The plan for replacing a host, and the SSH host key check. Real plugins and tasks, with fictional hosts."""

import json
import os
import subprocess

import pytest
from holdfast_ops.hosts import replacement

from tests.support import ROOT
from tests.support.own_host import PATH, OwnHost
from tests.support.role_modules import load

INSPECT = load("upkeep", "upkeep_look")
NAMES = ("a1", "b1", "c1")
ADDRESSES = {"a1": "192.0.2.11", "b1": "192.0.2.12", "c1": "192.0.2.13", "d1": "192.0.2.14", "o1": "192.0.2.15"}
SERVICE = (
    'x-settings: &settings\n  REGION: "east"\n'
    "  NODES: db_g1=192.0.2.11:6379,db_g2=192.0.2.12:6379,db_g3=[2001:db8::3]:6379\n"
)


def regions(**moved: str) -> dict:
    at = ADDRESSES | moved
    east = [
        {"name": f"db_g{number}", "host": host, "address": at[host], "port": 6379}
        for number, host in enumerate(NAMES, 1)
    ]
    west = [{"name": f"db_g{number}", "host": "d1", "address": at["d1"], "port": 6378 + number} for number in (1, 2, 3)]
    return {"east": {"nodes": east}, "west": {"nodes": west}}


def deployed(host: str) -> dict:
    node_names = [node["name"] for region in regions().values() for node in region["nodes"] if node["host"] == host]
    region = "west" if host == "d1" else "east" if node_names else ""
    nodes = {node["name"]: f"{node['address']}:6379" for node in regions()[region]["nodes"]} if region else {}
    return {"deployed": True, "work": "", "recorded": node_names, "region": region, "nodes": nodes}


EMPTY = {
    "deployed": False,
    "work": "",
    "restart": "",
    "control": False,
    "recorded": [],
    "region": "",
    "nodes": {},
    "access": {},
}


def plan(host: str, serving: str = "east", moved: dict | None = None, **others: dict | None) -> dict:
    """Plan the replacement. Hosts report their deployed state unless `others` overrides it; None means unreachable."""
    reports = {name: report for name in ADDRESSES if (report := others.get(name, deployed(name))) is not None}
    moved = moved or {}
    return replacement.upkeep_replacement(reports, host, ADDRESSES | moved, regions(**moved), serving)


def test_the_plan_distinguishes_an_empty_host_from_a_running_one():
    empty = plan("b1", b1=EMPTY)
    assert (empty["refusal"], empty["lives"], empty["before"], empty["nodes"], empty["votes"]) == (
        "",
        False,
        "",
        ["db_g2"],
        True,
    )
    assert plan("b1")["lives"]
    assert not plan("b1", b1=deployed("b1") | {"work": "replace"})["lives"], (
        "a half-replaced host must not count as running"
    )


def test_a_reachable_deployed_peer_is_chosen_for_queries():
    assert plan("a1", a1=EMPTY)["asked"] == "b1"
    assert plan("a1", a1=EMPTY, b1=None)["asked"] == "c1"
    assert plan("a1", a1=EMPTY, b1=EMPTY)["asked"] == "c1", "an empty host cannot answer queries"


def test_a_changed_address_is_detected_and_the_old_one_reported():
    assert plan("b1", moved={"b1": "192.0.2.99"}, b1=EMPTY)["before"] == "192.0.2.12"


def test_the_old_machine_is_reached_at_its_recorded_ssh_host():
    moved = {"moved": {"b1": "192.0.2.99"}, "b1": EMPTY}
    assert plan("b1", **moved)["before_ssh"] == "192.0.2.12"
    assert (
        plan("b1", **moved, a1=deployed("a1") | {"access": {"db_g2": {"ssh": "b1.example.net"}}})["before_ssh"]
        == "b1.example.net"
    )


def test_standby_and_operations_hosts_need_no_quorum_check():
    assert (plan("d1", d1=EMPTY)["votes"], plan("d1", d1=EMPTY)["refusal"]) == (False, "")
    assert (plan("o1", o1=EMPTY)["nodes"], plan("o1", o1=EMPTY)["refusal"]) == ([], "")


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({"moved": {"b1": "192.0.2.13"}, "b1": deployed("c1")}, "b1 and c1 share"),
        ({"b1": deployed("c1")}, "db_g3. Fix ansible_host"),
        ({"b1": deployed("b1") | {"region": "west"}}, "region west. Fix ansible_host"),
        ({"serving": "", "b1": EMPTY}, "runbooks/open_region.yml"),
        ({"a1": None, "c1": None, "b1": EMPTY}, "No other host"),
    ],
)
def test_an_impossible_replacement_is_refused_with_a_fix(given, expected):
    assert expected in plan("b1", **given)["refusal"]


def test_an_inconsistently_changed_address_is_refused():
    reports = {name: deployed(name) for name in ADDRESSES} | {"b1": EMPTY}
    refusal = replacement.upkeep_replacement(reports, "b1", ADDRESSES | {"b1": "192.0.2.99"}, regions(), "east")[
        "refusal"
    ]
    assert "192.0.2.12" in refusal and "192.0.2.99" in refusal


def test_a_hosts_state_is_read_from_its_files(tmp_path):
    assert INSPECT.look(tmp_path, "/etc/holdfast/upkeep") == EMPTY
    for name in ("etc/holdfast/tls", "etc/holdfast/redis/db_g2", "opt/holdfast"):
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "etc/holdfast/redis/db_g2/recorded").touch()
    (tmp_path / "etc/holdfast/upkeep").write_text("replace\n")
    (tmp_path / "opt/holdfast/app.yaml").write_text(SERVICE)
    found = INSPECT.look(tmp_path, "/etc/holdfast/upkeep")
    assert (found["deployed"], found["work"], found["recorded"], found["region"]) == (
        True,
        "replace",
        ["db_g2"],
        "east",
    )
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


def test_a_changed_or_unknown_ssh_host_key_is_refused_with_a_fix(tmp_path):
    own = OwnHost(tmp_path / "own")
    try:
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / "old"], check=True)
        old, key = (
            path.read_text().split()[:2] for path in (tmp_path / "old.pub", own.etc / "ssh/ssh_host_ed25519_key.pub")
        )
        server = own.serve_ssh("-f", "/dev/null", known=tmp_path / "old.pub")
        (own.place / "hosts.yml").write_text(HOSTS)
        (own.place / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [LOGIN]}]))

        def login(known: list[str]) -> tuple[int, str]:
            """Run the login check with this key in known_hosts."""
            line = f"[127.0.0.1]:2222 {' '.join(known)}\n" if known else ""
            assert own.run("sh", "-c", "cat > /run/known_hosts", input=f"# the hosts\n{line}").returncode == 0
            env = os.environ | {"ANSIBLE_ROLES_PATH": f"{ROOT}/roles", "ANSIBLE_NOCOLOR": "1", "PATH": PATH}
            done = own.run(
                ROOT / ".venv/bin/ansible-playbook", "-i", "hosts.yml", "play.json", "-e", "host=b1", env=env
            )
            return done.returncode, " ".join((done.stdout + done.stderr).split())

        code, output = login(key)
        assert code == 0, output
        code, output = login(old)
        assert code != 0 and "line 2 of /run/known_hosts" in output and "ssh-keygen -f /run/known_hosts -R" in output, (
            output
        )
        code, output = login([])
        assert code != 0 and "is not known" in output, output
        server.terminate()
        server.wait()
        code, output = login(key)
        assert code != 0 and "b1 does not accept SSH at 127.0.0.1" in output, output
    finally:
        own.close()
