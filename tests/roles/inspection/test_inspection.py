"""The inspection of a real Redis, and what it tells the monitors. The lab's test_drift.py covers a whole host."""

import json
import os
import shutil
import subprocess
import sys

import pytest

from tests.support import ROOT
from tests.support.redis_tasks import port_of, running_node
from tests.support.role_modules import load, load_file
from tests.support.stubs import Exec, Reply, Stub

ACTIVE = "LoadState=loaded\nActiveState=active\nUnitFileState=enabled"
MASKED = "LoadState=masked\nActiveState=inactive\nUnitFileState=masked"
CONTAINER = {"Name": "/db_g1", "State": {"Status": "running"}}
SETTINGS = {"appendonly": "yes", "appendfsync": "always", "aof-load-truncated": "no", "timeout": "0", "maxmemory": "0"}


@pytest.fixture
def inspection(tmp_path, monkeypatch):
    module = load("inspection", "holdfast_inspection", "module_utils")
    monkeypatch.setattr(module, "NODES", tmp_path / "redis")
    monkeypatch.setattr(module, "CHECKS", (module.Host.durability, module.Host.redis_users, module.Host.redis))
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    Stub(tmp_path / "systemctl", {"show *": f"{ACTIVE}\n\n{MASKED}"})
    return module


@pytest.fixture
def node(tmp_path):
    directory = tmp_path / "redis/db_g1"
    directory.mkdir(parents=True)
    (directory / "redis.conf").write_text("".join(f"{name} {value}\n" for name, value in SETTINGS.items()))
    options = [word for name, value in SETTINGS.items() for word in (f"--{name}", value)]
    with running_node(directory, *options) as client:
        client.execute_command("acl", "setuser", "operator", "on", ">secret", "+@all")
        client.execute_command("acl", "setuser", "default", "off")
        cli = [shutil.which("redis-cli"), "-p", port_of(client), "--user", "operator"]
        rules = {"ps *": "1", "container inspect 1": json.dumps([CONTAINER])}
        rules["exec *"] = lambda call: Exec([*cli, *call.after("redis-cli")], REDISCLI_AUTH="secret")
        yield Stub(tmp_path / "docker", rules)


def redis_cli(*command):
    subprocess.run(["docker", "exec", "db_g1", "redis-cli", "-e", *command], check=True, capture_output=True)


def inspect(inspection):
    return inspection.inspect({"units": [], "compose_files": []})


def test_nodes_are_deployed_with_the_settings_that_durability_needs(inspection):
    lines = (ROOT / "roles/redis_node/templates/redis.conf.j2").read_text().splitlines()
    deployed = dict(line.split(" ", 1) for line in lines if line.split(" ")[0] in inspection.DURABILITY)
    assert deployed == inspection.DURABILITY


@pytest.mark.parametrize(
    ("setting", "value", "critical"),
    [
        ("appendfsync", "no", True),
        ("appendonly", "no", True),
        ("maxmemory-policy", "allkeys-lru", True),
        ("no-appendfsync-on-rewrite", "yes", True),
        ("timeout", "5", False),
    ],
)
def test_a_live_setting_is_named_and_its_fix_works(inspection, node, setting, value, critical):
    redis_cli("config", "set", setting, value)
    [found] = inspect(inspection).differences
    assert (found.subject, found.critical) == (f"db_g1 {setting}", critical)
    subprocess.run(found.fix, shell=True, check=True)
    assert inspect(inspection) == ([], {})


def test_a_raised_memory_limit_is_left_to_site_which_checks_that_the_data_fits(inspection, node):
    redis_cli("config", "set", "maxmemory", "1gb")
    assert [(one.subject, one.fix) for one in inspect(inspection).differences] == [("db_g1 maxmemory", "")]


def test_an_edited_file_does_not_excuse_lost_durability(inspection, node, tmp_path):
    (tmp_path / "redis/db_g1/redis.conf").write_text("appendfsync no\n")
    redis_cli("config", "set", "appendfsync", "no")
    assert [one.critical for one in inspect(inspection).differences] == [True, True]


def test_a_user_without_a_password_is_critical(inspection, node):
    redis_cli("acl", "setuser", "debug", "on", "nopass")
    assert [(one.subject, one.critical) for one in inspect(inspection).differences] == [("db_g1 debug", True)]


def test_a_node_that_does_not_answer_is_unchecked_instead_of_different(inspection, node):
    node.add({"exec *": Reply(code=124)})
    found = inspect(inspection)
    assert (found.differences, list(found.unchecked)) == ([], ["durability", "redis_users", "redis"])


def test_a_stopped_docker_is_not_started_through_its_socket(inspection, tmp_path):
    Stub(tmp_path / "systemctl", {"show *": f"{ACTIVE.replace('=active', '=inactive')}\n\n{MASKED}"})
    Stub(tmp_path / "docker", {})
    assert inspect(inspection).unchecked


def test_a_kernel_setting_names_the_file_that_would_set_it_again(inspection, tmp_path, monkeypatch):
    monkeypatch.setattr(inspection, "KERNEL", tmp_path)
    monkeypatch.setattr(inspection, "KERNEL_FILES", tmp_path)
    (tmp_path / "net/ipv4").mkdir(parents=True)
    (tmp_path / "net/ipv4/ip_forward").write_text("0\n")
    (tmp_path / "99-cis.conf").write_text("net/ipv4/ip_forward=0\r\n")
    (tmp_path / "99-other.conf").write_text("# net.ipv4.ip_forward = 0\n")
    [found] = inspection.kernel_difference("net.ipv4.ip_forward", "1", "")
    assert ("99-cis.conf" in found.what, "99-other.conf" in found.what) == (True, False)


def test_the_monitors_get_one_series_with_the_worst_level(inspection, monkeypatch):
    monkeypatch.setitem(sys.modules, "holdfast_inspection", inspection)
    monkeypatch.setitem(sys.modules, "holdfast_textfile", load("_common", "holdfast_textfile", "module_utils"))
    differences = [inspection.Difference("units", str(n), f"Unit {n}.") for n in range(4)]
    differences.append(inspection.Difference("firewall", "rules", 'No "rules".'))
    text = load_file("roles/inspection/files/holdfast-inspect").metrics(inspection.Inspection(differences, {}))
    [series] = [line for line in text.splitlines() if line.startswith("holdfast_host_differences")]
    assert series.startswith(r'holdfast_host_differences{level="critical",differences="No \"rules\". Unit 0.')
    assert series.endswith(" 5")
