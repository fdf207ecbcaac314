"""The defaults of the lookup `derived`: their content and order, and that unused variables cannot fail."""

import pytest
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import lookup_loader
from ansible.template import Templar, trust_as_template
from holdfast_ops.derived import advice, certificates, firewall, monitoring, upkeep, witness
from holdfast_ops.derived.variables import LISTS
from holdfast_ops.ignored.catalog import Catalog

from tests.support import ROOT

#: A host with every service. Each list contains its own name, so that a result shows its sources.
FULL = {name: [name] for name in LISTS} | {
    "inventory_hostname": "a1",
    "group_names": ["operations", "zones"],
    "backup_wanted": "yes",
    "backup_server_wanted": True,
    "load_balancer_networks": ["10.0.0.0/24"],
    "witness_here": True,
    "certificate_distributors": ["a1"],
    "monitors_there": ["a1"],
    "exporters_monitors": [{"name": "a1", "address": "192.0.2.1"}],
    "logs_collector": {"name": "a1", "address": "192.0.2.1"},
}
#: A zone without options. Reading any other variable raises KeyError.
BARE = {
    "inventory_hostname": "b1",
    "group_names": ["zones"],
    "backup_wanted": "false",
    "load_balancer_networks": [],
    "witness_here": False,
    "certificate_distributors": ["a1"],
    "exporters_monitors": [],
    "monitor_openings": [],
    "monitor_certificates": [],
    "monitor_pki_roles": [],
    "zone_openings": ["zone_openings"],
    "zone_certificates": ["zone_certificates"],
}


def test_openings_keep_their_order():
    sources = "zone registry load_balancer monitor monitoring name_server backup".split()
    assert firewall.service_openings(FULL) == [f"{source}_openings" for source in sources]
    assert "backup_openings" not in firewall.service_openings(FULL | {"backup_server_wanted": "no"})


def test_builtin_ports_open_only_to_their_clients():
    host = FULL | {"witness_port": "06380", "pki_port": 1, "exporters_host_port": "2", "exporters_containers_port": 3}
    assert firewall.firewall_builtin_openings(host) + firewall.monitor_openings(host) == [
        {"name": "witness", "ports": [6380], "from": ["node_addresses"]},
        {"name": "certificates", "ports": [1], "from": ["host_addresses"]},
        {"name": "exporters", "ports": [2, 3], "from": ["192.0.2.1"]},
    ]


def test_a_disabled_feature_needs_none_of_its_variables():
    assert firewall.service_openings(BARE) == ["zone_openings"]
    assert firewall.firewall_builtin_openings(BARE) == firewall.monitor_openings(BARE) == []
    assert certificates.pki_certificates(BARE) == ["zone_certificates"]
    assert [entry["role"] for entry in certificates.pki_roles(BARE)] == ["redis_node", "edge", "docker_engine"]


@pytest.mark.parametrize(("groups", "issued"), [(["operations"], False), (["operations", "zones"], True)])
def test_without_a_backup_server_only_zones_get_a_backup_certificate(groups, issued):
    host = FULL | {"group_names": groups, "backup_server_wanted": False}
    assert ("backup_certificates" in certificates.pki_certificates(host)) == issued


def test_a_certificate_tells_addresses_from_names():
    host = {"host_names": ["DNS:a1"], "public_domain": "kv.test", "load_balancer_names": ["1.lb", "192.0.2.9", "fd::1"]}
    expected = "DNS:a1 DNS:cp.kv.test DNS:ap.kv.test DNS:1.lb IP:192.0.2.9 IP:fd::1"
    assert certificates.zone_certificate_names(host) == expected.split()


def test_every_instance_replicator_and_agent_is_scraped():
    host = {"app_replicas": "2", "app_local_nodes": ["db_g1", "db_g2"], "witness_wanted": "on"}
    expected = "app_cp_1 app_cp_2 app_ap_1 app_ap_2 app_replicate app_replicate_db_g2 failover"
    assert monitoring.exporters_containers(host) == expected.split()


def test_the_images_of_three_rollback_targets_are_kept():
    versions = [{"images": {"app": f"v{number}"}} for number in range(5)]
    versions[1]["left"] = {}
    host = {"images_locked": {"app": "current", "sources": {}}, "versions_known": versions}
    assert upkeep.leftovers_images(host) == ["current", "v0", "v2", "v3"]


@pytest.mark.parametrize(
    ("servers", "provider", "follow"),
    [("a1 d1", "gdnsd", True), ("ops", "gdnsd", True), ("d1", "gdnsd", False), ("a1 d1", "rfc2136", False)],
)
def test_clients_follow_a_failover_if_health_checked_dns_survives_it(servers, provider, follow):
    host = {
        "public_domain": "kv.test",
        "groups": {"name_servers": servers.split()},
        "hostvars": {name: {"dns_failover_provider": provider} for name in servers.split()},
        "regions": {"east": {"nodes": [{"host": "a1"}]}, "west": {"nodes": [{"host": "d1"}]}},
    }
    assert witness.witness_clients_follow(host) == follow


def test_only_unpinned_settings_are_suggested():
    host = {"regions": {"east": {}, "west": {}}, "shape_regions_derived": True, "main_region_assumed": "east"}
    host |= {"folder_state_directory": "/state", "kept_directory": "/state", "evidence_directory": "/state/evidence"}
    assert advice.shape_unpinned(host) == ["  main_region: east", "  production_state_dir: /state"]
    assert advice.shape_unpinned(host | {"main_region": "east", "production_state_dir": "/state"}) == []


def openings(filters="", **variables):
    lookup_loader.add_directory(str(ROOT / "plugins/lookup"))
    expression = trust_as_template(f"lookup('derived', 'service_openings') {filters}")
    return Templar(DataLoader(), BARE | variables).evaluate_expression(expression)


def test_the_lookup_treats_undefined_variables_as_jinja_does():
    undefined = trust_as_template("{{ vault_missing }}")
    assert openings(backup_openings=undefined, monitoring_openings=undefined) == ["zone_openings"]
    assert openings("| map(attribute='ports')", zone_openings=[{"ports": [1], "from": undefined}]) == [[1]]
    assert openings("is undefined", zone_openings=undefined)
    with pytest.raises(AnsibleError, match="vault_missing"):
        openings(zone_openings=undefined)
    with pytest.raises(AnsibleError, match="registry_openings"):
        openings(group_names=["operations"])


@pytest.mark.parametrize(
    ("value", "cause"),
    [
        ("9090", "monitoring_openings"),
        ({"ports": [1]}, "monitoring_openings"),
        (trust_as_template("{{ 1 / 0 }}"), "zero"),
    ],
)
def test_a_broken_optional_list_is_an_error(value, cause):
    with pytest.raises(AnsibleError, match=cause):
        openings(monitoring_openings=value)


def test_the_check_for_ignored_settings_sees_what_the_functions_read():
    catalog = Catalog()
    assert catalog.derived_from("zone_openings") == ["service_openings"]
    assert catalog.knows("given_groups")
