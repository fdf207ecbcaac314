"""Everything that connects to an edge follows edge_cp_port and edge_ap_port."""

import json
import os
import re

import pytest
import yaml
from holdfast_cli.deploy import init
from holdfast_cli.deploy.inventory import read_inventory

from tests.support import ROOT
from tests.support.init_arguments import STANDBY, ZONES, arguments
from tests.support.plays import play

DEFAULT_PORT = re.compile(r"\b500[12]\b")
#: These name the ports inside the edge's container, which never change.
CONTAINER = {"files/image/Dockerfile", "files/replace.sh", "templates/edge.yaml.j2", "templates/haproxy.cfg.j2"}
DEFAULTS = [*ROOT.glob("roles/*/defaults/main.yml"), *ROOT.glob("playbooks/group_vars/*.yml")]


def on_other_ports(place):
    """An inventory that sets the ports for the zones only. Its monitor and name server `ops` is not a zone."""
    hosts = [*ZONES, STANDBY[0], "ops,192.0.2.20"]
    assert init.main(arguments(place, hosts, domain="kv.example.net"), "init") == 0
    (place / "group_vars").mkdir()
    (place / "group_vars/zones.yml").write_text("{edge_cp_port: 443, edge_ap_port: '8443', public_address: 192.0.2.99}")
    return place


def test_no_task_or_template_names_a_default_port():
    files = {
        file
        for folder in ("roles", "playbooks", "runbooks", "lib", "plugins")
        for file in (ROOT / folder).rglob("*")
        if file.is_file() and file.suffix not in (".md", ".pyc") and file.parent.name != "meta"
    }
    found = {file for file in files - set(DEFAULTS) if DEFAULT_PORT.search(file.read_text(errors="replace"))}
    reads_their_mapping = ROOT / "roles/_common/module_utils/holdfast_host.py"
    assert found == {reads_their_mapping, *(ROOT / "roles/edge" / name for name in CONTAINER)}


def test_no_variable_keeps_a_default_port(tmp_path):
    defaults = [pair for file in DEFAULTS for pair in (yaml.load(file.read_text(), yaml.CSafeLoader) or {}).items()]
    names = {name for name, value in defaults if DEFAULT_PORT.search(str(value))}
    names = sorted(names | {"drill_urls", "drill_replay_urls", "rotation_urls", "upkeep_urls", "pki_edge_endpoints"})
    content = "{{ dict(names | zip(q('ansible.builtin.vars', *names, default=''))) | to_json }}"
    task = {"ansible.builtin.copy": {"content": content, "dest": f"{tmp_path}/{{{{ inventory_hostname }}}}"}}
    both = {"hosts": "name_servers", "connection": "local", "tasks": [task]}
    play(tmp_path, both, on_other_ports(tmp_path / "prod"), names=names)
    zone, ops = (json.loads((tmp_path / host).read_text()) for host in ("d1.example.net", "ops"))
    assert not {name for name in names if "443" not in str(zone[name]) or DEFAULT_PORT.search(str(zone[name]))}
    assert (ops["dns_failover_cp_port"], ops["monitoring_edge_ap_port"], ops["drill_edge_port"]) == (443, 8443, 443)
    assert ops["drill_urls"] == {"cp": "https://cp.kv.example.net:443", "ap": "https://ap.kv.example.net:8443"}


@pytest.mark.long
def test_site_tests_and_prints_the_inventorys_ports(tmp_path):
    environment = os.environ | {"ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "HOME": str(tmp_path)}
    inventory = read_inventory(["-i", str(on_other_ports(tmp_path / "prod"))], environment)
    assert [inventory.edges[0].url(mode) for mode in ("cp", "ap")] == [
        "https://192.0.2.99:443",
        "https://192.0.2.99:8443",
    ]
    assert "8443" in "".join(inventory.shape)
    assert "edge_cp_port" not in "".join(inventory.advice) and not inventory.warnings
    (tmp_path / "prod/group_vars/region_west.yml").write_text("edge_cp_port: 444")
    assert "edge_cp_port" in "".join(read_inventory(["-i", str(tmp_path / "prod")], environment).advice)
