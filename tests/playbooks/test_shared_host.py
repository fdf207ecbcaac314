"""A zone host that is also the operations host gets the configuration of both, without conflicts."""

import shutil
import stat

import pytest
import yaml

from tests.support import ROOT
from tests.support.host_variables import add_vault, resolve
from tests.support.plays import entry_point
from tests.support.redis_tasks import run

SHARED, OTHER = "a1.east.example.net", "b1.east.example.net"


@pytest.fixture(scope="module")
def hosts(tmp_path_factory):
    """Host variables of the example inventory, with operations moved onto a zone host."""
    place = tmp_path_factory.mktemp("shared")
    mine = shutil.copytree(ROOT / "inventories/production", place / "mine")
    add_vault(mine)
    listed = yaml.safe_load((mine / "hosts.yml").read_text())
    for group in ("operations", "monitors", "name_servers"):
        listed["all"]["children"][group] = {"hosts": {SHARED: None}}
    (mine / "hosts.yml").write_text(yaml.safe_dump(listed))
    names = "firewall_openings pki_certificates pki_roles pki_endpoints rotation_roles monitoring_hosts"
    return resolve(mine, names, place / "playbooks")


def named(entries, key="name"):
    return [entry[key] for entry in entries]


def test_the_shared_host_gets_both_sets_of_ports_certificates_and_roles(hosts):
    shared, other = hosts[SHARED], hosts[OTHER]
    opened = named(shared["firewall_openings"])
    assert {"edge", "redis_node", "registry", "backup", "exporters", "monitoring", "logs", "dns"} <= set(opened)
    assert set(named(other["firewall_openings"])) == {"edge", "redis_node", "exporters"}
    certificates = named(shared["pki_certificates"])
    assert sorted(certificates) == ["app", "backup", "edge", "monitoring", "redis_node", "registry"]
    assert sorted(named(other["pki_certificates"])) == ["app", "backup", "edge", "monitoring", "redis_node"]
    # The backup key must belong to the backup containers' user (10002). The backup server uses a separate copy of the
    # key.
    assert [entry["owner"] for entry in shared["pki_certificates"] if entry["name"] == "backup"] == [10002]
    assert {"redis_node", "edge", "registry", "docker_engine", "backup"} <= set(named(shared["pki_roles"], "role"))
    assert sorted(named(shared["pki_endpoints"])) == ["backup", "edge", "edge", "redis_node", "registry"]
    assert shared["rotation_roles"] == ["redis_node", "app", "registry", "docker_engine"]


def test_the_shared_host_is_monitored_once(hosts):
    assert len(named(hosts[SHARED]["monitoring_hosts"])) == 6


@pytest.mark.parametrize("before", [None, 0o700], ids=["new", "closed before"])
def test_the_parent_of_the_data_directory_is_traversable(tmp_path, before):
    """The backup server keeps its repositories in the data directory's parent, and the backup containers mount that
    parent.
    """
    above = tmp_path / "holdfast"
    if before:
        above.mkdir(before)
    given = {"redis_node_data_directory": str(above / "redis")}
    done = run(tmp_path, [entry_point("redis_node", "directories")], {"a1": {"db_g1": 1}}, **given)
    assert done.returncode == 0, done.stdout
    assert above.stat().st_mode & stat.S_IXOTH
    if not before:
        (tmp_path / "ordinary").mkdir()
        assert above.stat().st_mode == (tmp_path / "ordinary").stat().st_mode | 0o111, "it must not get the node's mode"
    assert not (above / "redis/db_g1").stat().st_mode & 0o077
