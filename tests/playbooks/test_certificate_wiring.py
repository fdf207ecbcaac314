"""Checks the certificate renewal and ACME settings that playbooks/group_vars derives for an inventory created by
`init`.
"""

import json
import ssl
from pathlib import Path

import pytest
import yaml
from holdfast_cli.deploy import init

from tests.support import ROOT
from tests.support.host_variables import add_vault, resolve
from tests.support.init_arguments import STANDBY, ZONES, arguments
from tests.support.loaded_ansible import playbook
from tests.support.plays import HERE, LOCAL, task_file
from tests.support.programs import succeeded

ACME = {"acme_directory_url": "https://127.0.0.1:1/directory", "acme_accepts_terms": True}


def inventory(place: Path, *hosts, **answers) -> Path:
    assert init.main(arguments(place / "prod", *hosts, **answers), "init") == 0
    add_vault(place / "prod")
    return place / "prod"


def test_the_renewal_port_stays_open_when_firewall_openings_is_overridden(tmp_path):
    """Inventories from the first release define firewall_openings themselves."""
    given = {"firewall_openings": [], "monitoring_wanted": False}
    hosts = resolve(
        inventory(tmp_path, ZONES), "pki_distributors network_host address", tmp_path / "playbooks", **given
    )
    for host in hosts.values():
        assert {one["name"]: one["address"] for one in host["pki_distributors"]} == {
            name: one["address"] for name, one in hosts.items()
        }
        [opening] = host["network_host"]["openings"]
        assert (opening["ports"], sorted(opening["from"])) == ([8200], sorted(one["address"] for one in hosts.values()))


def prepare_acme(place: Path, prod: Path, **given):
    """Run the tasks of preflight.yml and hosts.yml that concern ACME and need no host."""
    play = {"hosts": "zones:operations", "gather_facts": False, "any_errors_fatal": True, "vars": LOCAL | HERE}
    tasks = [task_file("check_certificates"), task_file("create_keys")]
    (place / "group_vars").symlink_to(ROOT / "playbooks/group_vars")
    (place / "play.yml").write_text(yaml.safe_dump([play | {"roles": ["_common"], "tasks": tasks}]))
    return playbook(place / "play.yml", "-i", prod, "-e", json.dumps(ACME | given))


@pytest.mark.long
def test_the_acme_certificate_is_ordered_by_the_first_name_server_and_trusted_by_runbooks(tmp_path):
    prod, given = (
        inventory(tmp_path, ZONES + STANDBY, domain="kv.example.net"),
        {"production_state_dir": str(tmp_path / "state")},
    )
    succeeded(prepare_acme(tmp_path, prod, **given))
    assert {path.name for path in (prod / "pki").iterdir()} == {"ca.pem", "ca.key", "acme.key", "acme.csr"}
    assert "ENCRYPTED" in (prod / "pki/acme.key").read_text()
    names = "acme_host certificate_distributors drill_ca_file monitoring_tls pki_public_names"
    host, *_ = hosts = resolve(prod, names, tmp_path / "playbooks", **ACME, **given).values()
    assert host["acme_host"] in host["certificate_distributors"] and host["pki_public_names"] == [
        "cp.kv.example.net",
        "ap.kv.example.net",
    ]
    assert sum(target.get("certificate") == "acme" for target in host["monitoring_tls"]) == len(hosts)
    assert sum(target["port"] == 6379 for target in host["monitoring_tls"]) == len(hosts), (
        "the monitor must probe every node"
    )
    trusted = str(ssl.create_default_context(cafile=host["drill_ca_file"]).get_ca_certs())
    assert "Holdfast CA" in trusted and "ISRG Root X1" in trusted


@pytest.mark.long
@pytest.mark.parametrize(
    ("given", "named"),
    [
        ({"acme_accepts_terms": False}, "acme_accepts_terms: true"),
        ({"acme_directory_url": "letsencrypt"}, "Use a URL"),
        ({"dns_failover_provider": "rfc2136"}, "edge_certificate_file"),
        ({"public_domain": ""}, "needs public_domain"),
        ({"certificate_distributors": ["nobody"]}, "has nobody"),
    ],
)
def test_settings_that_cannot_work_are_refused(tmp_path, given, named):
    prod = inventory(tmp_path, ZONES + STANDBY, domain="kv.example.net")
    done = prepare_acme(tmp_path, prod, **given)
    assert done.returncode != 0 and named in done.stdout and not (prod / "pki").exists(), done.stdout[-2000:]
