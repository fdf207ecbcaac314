"""A single-file inventory provides everything that the roles need, in every supported topology."""

import json
import re
import shutil
from pathlib import Path

import pytest
import yaml
from holdfast_cli.deploy import init

from tests.support import ROOT
from tests.support.host_variables import add_vault, resolve
from tests.support.init_arguments import STANDBY, ZONES, arguments
from tests.support.loaded_ansible import playbook
from tests.support.programs import succeeded, write_program

#: Host pattern -> roles. Ansible validates the arguments of imported roles regardless of --tags.
ROLES = {
    "zones:operations": "baseline firewall pki docker_engine logs audit evidence exporters rotation drill",
    "zones": "region redis_node app edge backup restore restore_region leftovers",
    "operations": "registry",
    "monitors": "monitoring",
    "name_servers": "dns_failover",
}


@pytest.fixture(scope="module")
def shapes(tmp_path_factory):
    place = tmp_path_factory.mktemp("shapes")
    assert init.main(arguments(place / "three", ZONES), "init") == 0
    assert (
        init.main(arguments(place / "standby", ZONES + STANDBY, domain="kv.example.net", clients="10.8.0.0/16"), "init")
        == 0
    )
    shutil.copytree(ROOT / "inventories/production", place / "example")
    for shape in place.iterdir():
        add_vault(shape)
    return place


def validate_arguments(inventory: Path, place: Path, **given):
    """Validate the roles' arguments without running their tasks."""
    plays = [
        {
            "hosts": hosts,
            "gather_facts": False,
            "connection": "local",
            "tasks": [{"ansible.builtin.import_role": {"name": role}} for role in names.split()],
        }
        for hosts, names in ROLES.items()
    ]
    (place / "group_vars").symlink_to(ROOT / "playbooks/group_vars")
    (place / "roles.yml").write_text(yaml.safe_dump(plays))
    return playbook(place / "roles.yml", "-i", inventory, "--tags", "none_of_them", "-e", json.dumps(given))


@pytest.mark.parametrize(
    "shape", ["three", *(pytest.param(shape, marks=pytest.mark.long) for shape in ("standby", "example"))]
)
def test_every_role_passes_argument_validation(shapes, shape, tmp_path):
    done = succeeded(validate_arguments(shapes / shape, tmp_path))
    assert done.stdout.count("Validating arguments against arg spec") >= 19


def test_control_an_invalid_argument_fails_validation(shapes, tmp_path):
    done = validate_arguments(shapes / "three", tmp_path, redis_node_nodes="no list")
    assert done.returncode != 0 and "redis_node_nodes" in done.stdout


NAMES = """regions region_other redis_node_nodes firewall_openings pki_certificates
pki_subject_alternative_names registry_address docker_engine_registry_address backup_repository drill_urls
monitoring_hosts kept_directory"""


def openings(host):
    return {one["name"]: one["from"] for one in host["firewall_openings"]}


def certificates(host):
    return sorted(one["name"] for one in host["pki_certificates"])


def test_three_servers_get_their_nodes_firewall_rules_and_certificates(shapes, tmp_path):
    assert len((shapes / "three/hosts.yml").read_text().splitlines()) <= 30
    hosts = resolve(shapes / "three", NAMES, tmp_path / "playbooks")
    a1, b1 = hosts["a1.example.net"], hosts["b1.example.net"]
    addresses = ["192.0.2.11", "192.0.2.12", "192.0.2.13"]
    assert [(node["name"], node["address"]) for node in a1["regions"]["east"]["nodes"]] == list(
        zip(["db_g1", "db_g2", "db_g3"], addresses, strict=True)
    )
    assert [edge["zone"] for edge in a1["regions"]["east"]["edges"]] == ["a", "b", "c"]
    assert [node["name"] for node in b1["redis_node_nodes"]] == ["db_g2"] and b1["region_other"] == ""
    assert openings(b1) == {"edge": ["any"], "redis_node": [*addresses, "containers"], "exporters": addresses[:1]}
    assert openings(a1)["registry"] == openings(a1)["backup"] == addresses
    assert certificates(b1) == ["app", "backup", "edge", "monitoring", "redis_node"]
    assert certificates(a1) == [*certificates(b1), "registry"]
    assert b1["docker_engine_registry_address"] == "192.0.2.11:5000"
    assert b1["backup_repository"] == "rest:https://192.0.2.11:8100/"
    assert (
        b1["drill_urls"]["cp"] == "https://192.0.2.11:5001" and "IP:192.0.2.11" in a1["pki_subject_alternative_names"]
    )
    assert len(a1["monitoring_hosts"]) == 3 and a1["kept_directory"].endswith("/holdfast-three")


def test_a_standby_region_gets_matching_nodes_and_firewall_access(shapes, tmp_path):
    hosts = resolve(shapes / "standby", f"{NAMES} drill_resolvers", tmp_path / "playbooks")
    b1, d1 = hosts["b1.example.net"], hosts["d1.example.net"]
    east, west = (b1["regions"][region] for region in ("east", "west"))
    assert [node["name"] for node in east["nodes"]] == [node["name"] for node in west["nodes"]]
    assert (b1["region_other"], d1["region_other"]) == ("west", "east")
    # Edges, monitors and runbooks are outside the client networks, but need access too.
    assert {"10.8.0.0/16", "203.0.113.0/24", "192.0.2.11", "198.51.100.13"} <= set(openings(b1)["edge"])
    assert "any" not in openings(b1)["edge"]
    assert "198.51.100.11" in openings(b1)["redis_node"]
    assert {"dns", "monitoring", "logs"} <= set(openings(d1)) and "registry" not in openings(d1)
    assert (
        b1["drill_urls"]["ap"] == "https://ap.kv.example.net:5002"
        and "DNS:ap.kv.example.net" in b1["pki_subject_alternative_names"]
    )
    assert b1["drill_resolvers"] == ["192.0.2.11", "198.51.100.11"]


def test_key_order_and_directory_name_do_not_affect_the_topology(tmp_path):
    """Sorts the inventory's keys, which moves the standby region to the top.

    Also renames the inventory directory and a zone.
    """
    hosts = [f"m{n},192.0.2.{n},eu-west-1,{n}" for n in (1, 2, 3)] + ["d1,192.0.2.4,eu-central-1,1", "ops,192.0.2.5"]
    assert init.main(arguments(tmp_path / "mine", hosts, backups="s3:s3.example.net/bucket"), "init") == 0
    add_vault(tmp_path / "mine")
    (tmp_path / "mine").rename(tmp_path / "renamed")
    file = tmp_path / "renamed/hosts.yml"
    file.write_text(json.dumps(yaml.safe_load(file.read_text().replace('zone: "1"', 'zone: "9"')), sort_keys=True))
    names = "regions region_active_at_first kept_directory logs_monitor backup_trusts_system_cas"
    m1 = resolve(tmp_path / "renamed", names, tmp_path / "playbooks")["m1"]
    homes = {region: {node["name"]: node["host"] for node in held["nodes"]} for region, held in m1["regions"].items()}
    assert homes["eu-west-1"] == {"db_g1": "m1", "db_g2": "m2", "db_g3": "m3"}
    assert homes["eu-central-1"] == dict.fromkeys(homes["eu-west-1"], "d1")
    assert (m1["region_active_at_first"], m1["logs_monitor"]) == ("eu-west-1", "ops")
    assert m1["kept_directory"] == f"{Path.home()}/holdfast-mine" and m1["backup_trusts_system_cas"]


def test_an_inventory_from_an_earlier_init_resolves_the_same(shapes, tmp_path):
    names = "regions region_active_at_first kept_directory"
    shutil.copytree(shapes / "standby", tmp_path / "standby")
    file = tmp_path / "standby/hosts.yml"
    text = re.sub(r", node_number: \d|    (main_region|production_state_dir): .*\n", "", file.read_text())
    file.write_text(text.replace("  children:", "  children: &groups", 1) + "    given_groups: *groups\n")
    earlier, now = (
        resolve(place / "standby", names, tmp_path / name) for name, place in (("earlier", tmp_path), ("now", shapes))
    )
    assert earlier == now
    output = without_hosts(tmp_path / "standby", tmp_path).stdout
    assert (
        "main_region: east" in output
        and f"production_state_dir: {Path.home()}/holdfast-standby" in output
        and "given_groups" in output
    ), output


def test_preflight_says_where_to_add_missing_backup_credentials(tmp_path):
    assert init.main(arguments(tmp_path / "mine", ZONES, backups="s3:s3.example.net/bucket"), "init") == 0
    add_vault(tmp_path / "mine")
    done = without_hosts(tmp_path / "mine", tmp_path, "-e", "vault_backup_s3_key_id=given")
    assert done.returncode == 2 and f"ansible-vault edit {tmp_path}/mine/group_vars/all/vault.yml" in done.stdout, (
        done.stdout
    )
    assert "vault_backup_s3_secret_key" in done.stdout and "vault_backup_s3_key_id" not in done.stdout


def without_hosts(inventory: Path, place: Path, *given: str):
    """Run preflight with every host unreachable."""
    write_program(place / "ssh", "#!/bin/sh\nexit 255\n")
    return playbook("playbooks/preflight.yml", "-i", inventory, *given, ANSIBLE_SSH_EXECUTABLE=str(place / "ssh"))


def test_the_security_page_lists_every_open_port(shapes, tmp_path):
    """Operators build their security groups from the port table in docs/security.md."""
    hosts = resolve(shapes / "example", "network_host", tmp_path / "playbooks").values()
    opened = {int(port) for host in hosts for opening in host["network_host"]["openings"] for port in opening["ports"]}
    rows = re.findall(r"(?m)^\| (\d[^|]*)\|", (ROOT / "docs/security.md").read_text())
    assert {int(port) for port in re.findall(r"\d+", " ".join(rows))} == opened | {22}


def test_the_example_inventory_resolves_to_its_declared_layout(shapes, tmp_path):
    hosts = resolve(shapes / "example", NAMES, tmp_path / "playbooks")
    a1, operations = hosts["a1.east.example.net"], hosts["ops1.example.net"]
    assert (
        a1["regions"]
        == yaml.safe_load((ROOT / "inventories/production/group_vars/all/regions.yml").read_text())["regions"]
    )
    assert set(openings(a1)) == {"edge", "redis_node", "exporters"}
    assert set(openings(operations)) == {
        "registry",
        "exporters",
        "monitoring",
        "monitoring_readers",
        "monitoring_cluster",
        "logs",
        "dns",
        "dns_udp",
        "backup",
    }
    assert certificates(operations) == ["backup", "monitoring", "registry"]
    assert (
        a1["backup_repository"] == "rest:https://ops1.example.net:8100/"
        and a1["registry_address"] == "ops1.example.net:5000"
    )
    assert a1["kept_directory"].endswith("/holdfast-production")


def test_a_single_host_standby_and_a_separate_operations_host_are_supported(tmp_path):
    """The zone hosts are listed in reverse order, which must not change the nodes' names."""
    assert (
        init.main(arguments(tmp_path / "mine", ["ops1.example.net,192.0.2.20", *reversed(ZONES), STANDBY[0]]), "init")
        == 0
    )
    add_vault(tmp_path / "mine")
    hosts = resolve(tmp_path / "mine", NAMES, tmp_path / "playbooks")
    assert [node["host"][0] for node in hosts["a1.example.net"]["regions"]["east"]["nodes"]] == ["a", "b", "c"]
    assert [(node["name"], node["port"]) for node in hosts["d1.example.net"]["redis_node_nodes"]] == [
        ("db_g1", 6379),
        ("db_g2", 6380),
        ("db_g3", 6381),
    ]
    assert hosts["d1.example.net"]["registry_address"] == "192.0.2.20:5000"
    assert certificates(hosts["ops1.example.net"]) == ["backup", "monitoring", "registry"]


@pytest.mark.parametrize(
    ("shape", "expected", "unexpected"),
    [
        (
            "three",
            ["db_g1, app, edge, registry, backup server, monitor", "no standby", "4 minutes", "backup_repository"],
            [],
        ),
        (
            "standby",
            ["db_g1, app, edge, monitor, name server", "cp.kv.example.net", "backup_repository"],
            ["no standby"],
        ),
        (
            "example",
            ["registry, backup server, monitor, name server", "at the same site"],
            ["no standby", "with its region"],
        ),
    ],
)
def test_preflight_shows_the_layout_before_contacting_a_host(shapes, shape, expected, unexpected, tmp_path):
    done = without_hosts(shapes / shape, tmp_path)
    shown, _, after = done.stdout.partition("UNREACHABLE")
    assert done.returncode == 4 and after, done.stdout
    assert [text for text in expected if text not in shown] == [] and [
        text for text in unexpected if text in shown
    ] == [], shown
    assert "production_state_dir" not in shown and "main_region" not in shown
    assert f"holdfast-deploy site -i {shapes / shape}" in shown


def test_the_layout_shows_the_witness(shapes, tmp_path):
    assert (
        "backup server, witness, monitor"
        in without_hosts(shapes / "example", tmp_path, "-e", "witness_wanted=true").stdout
    )


def test_the_data_loss_estimate_follows_the_backup_interval(shapes, tmp_path):
    assert "2 minutes" in without_hosts(shapes / "three", tmp_path, "-e", "backup_aof_minutes=2").stdout


@pytest.mark.parametrize(
    "shape", ["standby", *(pytest.param(shape, marks=pytest.mark.long) for shape in ("three", "example"))]
)
def test_site_passes_the_syntax_check(shapes, shape):
    succeeded(playbook("playbooks/site.yml", "-i", shapes / shape, "--syntax-check"))


def test_three_sites_get_two_monitors_two_name_servers_and_longer_timeouts(tmp_path):
    given = {"stretched": "79.2 ms", "domain": "kv.example.net", "backups": "s3:s3.example.net/bucket"}
    assert init.main(arguments(tmp_path / "sites", ZONES, **given), "init") == 0
    two = ["a1.example.net", "b1.example.net"]
    expected = {"monitors_there": two, "evidence_metrics_hosts": two, "drill_resolvers": ["192.0.2.11", "192.0.2.12"]}
    expected |= {"app_network_timeout_seconds": 2.0, "monitoring_latency_ms": 1000, "slow_round_trip_ms": 80}
    assert resolve(tmp_path / "sites", " ".join(expected), tmp_path / "shown")["c1.example.net"] == expected
