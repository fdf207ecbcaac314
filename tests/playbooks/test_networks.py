"""Tests which addresses hosts, clients and the control machine use behind NAT, and the inventory examples in
docs/networks.md.
"""

import json
import os
import re
import shutil
import subprocess

import pytest
import yaml
from holdfast_cli.deploy import init

from tests.support import ROOT
from tests.support.conda_forge import install
from tests.support.host_variables import add_vault, resolve
from tests.support.init_arguments import arguments
from tests.support.loaded_ansible import playbook
from tests.support.programs import succeeded

#: Both regions use the same private addresses.
HOSTS = [f"{zone}1,10.0.0.{n},east,{zone},public=192.0.2.{n}" for n, zone in enumerate("abc", 1)]
HOSTS += ["d1,10.0.0.1,west,d,public=198.51.100.1,ssh=d1.example.net"]
EAST_PRIVATE, EAST_PUBLIC = ([f"{prefix}.{n}" for n in (1, 2, 3)] for prefix in ("10.0.0", "192.0.2"))
NAMES = """ansible_host redis_node_bind_address redis_node_other_region redis_node_advertise_address app_nodes
app_peer_nodes edge_peers app_node_access firewall_openings firewall_redirects pki_subject_alternative_names
registry_address backup_repository monitoring_hosts monitoring_asked logs_collector drill_resolvers
drill_replay_urls drill_edge_addresses rotation_urls upkeep_urls edge_direct_addresses verify_from
verify_address verify_source_address verify_public_address upkeep_names_seconds edge_extra_addresses"""
BALANCER = {"load_balancer_names": ["kv.example.net", "203.0.113.9"], "load_balancer_networks": ["10.0.0.0/24"]}
BALANCER["load_balancer_addresses"] = ["203.0.113.9"]


def manual(language):
    return re.findall(rf"(?s)```{language}\n(.*?)```", (ROOT / "docs/networks.md").read_text())


def addresses(records):
    return list(dict.fromkeys(record["address"] for record in records))


@pytest.fixture(scope="module")
def inventory(tmp_path_factory):
    place = tmp_path_factory.mktemp("cloud") / "mine"
    assert init.main(arguments(place, HOSTS, domain="db.example.net", **{"between-regions": "public"}), "init") == 0
    return place


@pytest.fixture(scope="module")
def hosts(inventory, tmp_path_factory):
    place = shutil.copytree(inventory, tmp_path_factory.mktemp("resolved") / "mine")
    add_vault(place)
    return resolve(place, NAMES, place.with_name("playbooks"), **BALANCER)


def test_hosts_use_private_addresses_in_their_network_and_public_ones_across(hosts):
    b1, d1 = hosts["b1"], hosts["d1"]
    assert (b1["ansible_host"], d1["ansible_host"], d1["redis_node_bind_address"]) == (
        "192.0.2.2",
        "d1.example.net",
        "10.0.0.1",
    )
    assert addresses(b1["app_nodes"]) == EAST_PRIVATE and addresses(b1["edge_peers"]) == ["10.0.0.1", "10.0.0.3"]
    assert addresses(b1["app_peer_nodes"]) == ["198.51.100.1"] == [d1["redis_node_advertise_address"]]
    assert addresses(d1["redis_node_other_region"]) == EAST_PUBLIC
    assert addresses(b1["monitoring_hosts"]) == [*EAST_PRIVATE, "198.51.100.1"]
    assert addresses(d1["monitoring_hosts"]) == [*EAST_PUBLIC, "10.0.0.1"]
    assert (b1["backup_repository"], d1["backup_repository"]) == (
        "rest:https://10.0.0.1:8100/",
        "rest:https://192.0.2.1:8100/",
    )
    assert (
        b1["logs_collector"] == {"name": "a1", "address": "10.0.0.1"}
        and b1["upkeep_urls"][0] == "https://10.0.0.2:5001"
    )
    assert d1["app_node_access"]["db_g2"] == {"ssh": "d1.example.net", "public_address": "198.51.100.1"}


def test_all_hosts_use_one_registry_address_without_hairpinning(hosts):
    assert {host["registry_address"] for host in hosts.values()} == {"192.0.2.1:5000"}
    assert hosts["b1"]["firewall_redirects"] == [{"address": "192.0.2.1", "port": 5000, "to": "10.0.0.1"}]
    assert hosts["d1"]["firewall_redirects"] == []


def test_the_control_machine_and_clients_use_public_addresses(hosts):
    b1 = hosts["b1"]
    assert b1["drill_resolvers"] == addresses(b1["monitoring_asked"]) == ["192.0.2.1", "198.51.100.1"]
    assert (
        b1["drill_edge_addresses"] == [*EAST_PUBLIC, "198.51.100.1"]
        and b1["drill_replay_urls"]["cp"] == "https://198.51.100.1:5001"
    )
    assert (b1["rotation_urls"][0], b1["verify_public_address"]) == ("https://192.0.2.2:5001", "192.0.2.2")
    assert {"IP:10.0.0.2", "IP:192.0.2.2", "DNS:kv.example.net", "IP:203.0.113.9"} <= set(
        b1["pki_subject_alternative_names"]
    )


def test_hosts_in_the_load_balancers_subnet_connect_directly(hosts):
    assert set(EAST_PRIVATE) <= set(hosts["b1"]["edge_direct_addresses"])
    assert {"name": "load_balancer", "ports": [5001, 5002], "from": ["10.0.0.0/24"]} in hosts["b1"]["firewall_openings"]


def test_edges_listen_on_the_load_balancers_address_and_draining_waits_for_its_health_checks(hosts):
    assert hosts["b1"]["edge_extra_addresses"] == ["203.0.113.9"]
    assert int(hosts["b1"]["upkeep_names_seconds"]) > 2 * 30, (
        "draining must outlast two health checks at AWS's default interval"
    )


def test_the_checklist_scans_from_the_same_network_if_it_can(hosts):
    scans = {
        name: (host["verify_from"], host["verify_address"], host["verify_source_address"])
        for name, host in hosts.items()
    }
    assert (scans["c1"], scans["d1"]) == (("a1", "10.0.0.3", ""), ("a1", "198.51.100.1", "192.0.2.1"))


def test_ports_prints_the_firewalls_rules_before_there_is_a_vault(inventory):
    rows = [line.split() for line in succeeded(playbook("playbooks/ports.yml", "-i", inventory)).stdout.splitlines()]
    for row in (
        "b1 tcp 22 ssh 203.0.113.0/24",
        "b1 tcp 5001,5002 edge 0.0.0.0/0",
        "b1 tcp 6379 redis_node 10.0.0.1,10.0.0.3,198.51.100.1",
        "a1 tcp 5000 registry 10.0.0.2,10.0.0.3,198.51.100.1",
        "a1 tcp 9094 monitoring_cluster 198.51.100.1",
        "d1 tcp 6379,6380,6381 redis_node 192.0.2.1,192.0.2.2,192.0.2.3",
        "d1 tcp 9100,9101 exporters 192.0.2.1",
        "d1 udp 53 dns_udp 0.0.0.0/0",
    ):
        assert row.split() in rows


def instance(region, prefix, number):
    return {
        "private_ip": f"10.0.0.{number}",
        "public_ip": f"{prefix}.{number}",
        "tags": {"Region": region, "Zone": "abc"[number - 1], "Node": str(number)},
    }


INSTANCES = {f"{zone}1": instance("eu-central-1", "192.0.2", number) for number, zone in enumerate("abc", 1)}
INSTANCES["d1"] = instance("eu-west-1", "198.51.100", 1)


def check_generated(place, **settings):
    [written] = [block for block in manual("yaml") if "main_region" in block]
    add_vault(place)
    (place / "group_vars/all/settings.yml").write_text(yaml.safe_dump(yaml.safe_load(written) | settings))
    assert "WARNING" not in playbook("playbooks/ports.yml", "-i", place, "--skip-tags=always").stderr
    d1 = resolve(place, "app_peer_nodes monitoring_asked app_log_level images_lock_file", place.with_name("playbooks"))[
        "d1"
    ]
    assert addresses(d1["app_peer_nodes"]) == EAST_PUBLIC and addresses(d1["monitoring_asked"]) == [
        "192.0.2.1",
        "198.51.100.1",
    ]
    assert (d1["app_log_level"], d1["images_lock_file"]) == ("WARNING", f"{place}/images.lock.yml")


def test_the_documented_constructed_inventory_works(tmp_path):
    source = {
        name: {
            "address": vm["private_ip"],
            "public_address": vm["public_ip"],
            "zone": vm["tags"]["Zone"],
            "node_number": vm["tags"]["Node"],
        }
        | dict.fromkeys(["site", "private_network"], vm["tags"]["Region"].split("-")[1])
        for name, vm in INSTANCES.items()
    }
    (place := tmp_path / "prod").mkdir()
    (place / "hosts.json").write_text(json.dumps({"all": {"hosts": source}}))
    (place / "zz-groups.yml").write_text(next(block for block in manual("yaml") if "keyed_groups" in block))
    check_generated(place, main_region="central")


@pytest.mark.long
def test_the_documented_terraform_output_is_a_valid_inventory(tmp_path):
    """Runs the real OpenTofu or Terraform. A local value replaces the AWS instances, so no provider is needed."""
    program = shutil.which("tofu") or shutil.which("terraform") or install("tofu", tmp_path)
    (tmp_path / "main.tf").write_text(manual("hcl")[0].replace("aws_instance.holdfast", "local.instances"))
    (tmp_path / "instances.tf.json").write_text(json.dumps({"locals": {"instances": INSTANCES}}))
    options = {"cwd": tmp_path, "env": os.environ | {"CHECKPOINT_DISABLE": "1"}, "capture_output": True, "text": True}
    succeeded(subprocess.run([program, "apply", "-auto-approve"], **options))
    (place := tmp_path / "prod").mkdir()
    (place / "hosts.json").write_text(
        succeeded(subprocess.run([program, "output", "-json", "inventory"], **options)).stdout
    )
    check_generated(place)
