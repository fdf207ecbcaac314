"""Docker's networks must not overlap the addresses of clients, admins or other hosts, and existing daemon settings must
survive.
"""

import ipaddress
import json

import pytest

from tests.support.own_host import OwnHost
from tests.support.programs import succeeded
from tests.support.role_modules import load

MODULE = load("docker_engine", "docker_engine_networks")
OURS = {
    "log-driver": "json-file",
    "log-opts": {"max-size": "10m", "max-file": "3"},
    "live-restore": True,
    "userland-proxy": False,
}
OURS_REFORMATTED = (
    '{"log-driver": "json-file",\n  "log-opts": {"max-size": "10m", "max-file": "3"},   "live-restore": '
    'true, "userland-proxy": false}'
)


def networks(*texts: str) -> list[ipaddress.IPv4Network]:
    return [ipaddress.ip_network(text) for text in texts]


def test_the_predicted_subnets_match_dockers_choice():
    """The expected values were observed with Docker 26.1.5, on a host with these on-link routes and this name
    server.
    """
    avoided = networks("172.17.0.0/16", "172.23.5.7/32", "172.20.0.5/32")
    seconds = [18, 19, 21, 22, *range(24, 32)]
    taken = [f"172.{second}.0.0/16" for second in seconds] + ["192.168.0.0/20", "192.168.16.0/20"]
    assert MODULE.chosen({}, True, 13, avoided) == networks(*taken)
    pools = {"default-address-pools": [{"base": "172.18.0.0/15", "size": 24}, {"base": "fd00:1::/48", "size": 64}]}
    assert MODULE.chosen(pools, True, 2, avoided) == networks("172.18.0.0/24", "172.18.1.0/24", "172.18.2.0/24")
    assert MODULE.chosen(pools | {"bip": "10.201.0.1/24"}, True, 1, avoided) == networks(
        "10.201.0.0/24", "172.18.0.0/24"
    )


@pytest.fixture
def host(tmp_path):
    """A sandbox host with a default route through a gateway."""
    host = OwnHost(tmp_path)
    for command in (
        "link add up0 type veth",
        "address add 10.0.0.11/24 dev up0",
        "link set up0 up",
        "route add default via 10.0.0.1",
    ):
        assert host.run("ip", *command.split()).returncode == 0, command
    (host.etc / "resolv.conf").unlink(missing_ok=True)  # it may be a symlink that leaves the sandbox
    (host.etc / "docker").mkdir(exist_ok=True)
    (host.etc / "docker/daemon.json").unlink(missing_ok=True)
    yield host
    host.close()


def test_preflight_refuses_a_docker_network_that_overlaps_a_peer(host):
    registry = {
        "address": "ops1.example.net:5000",
        "username": "holdfast",
        "password": "0123456789abcdef",
        "ca_file": "/none",
    }
    given = {f"docker_engine_registry_{name}": value for name, value in registry.items()} | {
        "docker_engine_compose_files": ["edge.yaml"]
    }
    given["docker_engine_reached"] = [
        {"name": "regions", "networks": ["10.0.0.12", "172.18.20.12"], "needed": True},
        {"name": "firewall_admin_networks", "networks": ["172.16.0.0/12", "10.9.0.0/16"]},
    ]
    done = host.play("docker_engine", "preflight", **given)
    output = " ".join(done.stdout.split())
    assert done.returncode != 0 and "172.18.0.0/16 contains 172.18.20.12 (regions)" in output, output
    assert "172.16.0.0/12" not in output and "Set docker_engine_address_pools and docker_engine_bip" in output, output
    given["docker_engine_address_pools"] = [{"base": "10.201.0.0/16", "size": 24}]
    succeeded(host.play("docker_engine", "preflight", **given))


def test_an_existing_overlap_is_refused_only_for_required_addresses_without_configured_pools():
    existing = dict(zip(["docker0", "br-0123456789ab"], networks("172.17.0.0/16", "172.18.0.0/16"), strict=True))
    admins = [{"name": "firewall_admin_networks", "networks": ["172.18.5.0/24"]}]
    region = [{"name": "regions", "networks": ["172.18.20.12"], "needed": True}]
    configured = {"default-address-pools": [{"base": "10.201.0.0/16", "size": 24}]}

    def overlaps(settings, reached):
        found = MODULE.look(settings, 1, reached, existing, networks("10.0.0.0/24"))
        return [one["address"] for one in found["refused"]], [one["address"] for one in found["already"]]

    assert overlaps({}, admins) == ([], ["172.18.5.0/24"])
    assert overlaps({}, region) == (["172.18.20.12"], ["172.18.20.12"])
    assert overlaps(configured, region) == ([], ["172.18.20.12"])


@pytest.mark.parametrize(
    ("existing", "more", "wanted", "changed"),
    [
        pytest.param(None, {}, OURS, True, marks=pytest.mark.long),
        (OURS_REFORMATTED, {}, OURS, False),  # rewriting an equivalent file would restart Docker needlessly
        (
            '{"default-address-pools": [{"base": "10.201.0.0/16", "size": 24}], "mtu": 1450, "log-driver": "journald"}',
            {"docker_engine_bip": "10.202.0.1/24"},
            OURS
            | {"default-address-pools": [{"base": "10.201.0.0/16", "size": 24}], "mtu": 1450, "bip": "10.202.0.1/24"},
            True,
        ),
    ],
    ids=["none", "ours", "the host's own"],
)
def test_existing_daemon_settings_are_preserved(host, existing, more, wanted, changed):
    path = host.etc / "docker/daemon.json"
    if existing:
        path.write_text(existing)
    done = succeeded(host.play("docker_engine", "daemon", **more))
    found = json.loads(path.read_text())
    assert {name: found.get(name) for name in wanted} == wanted
    assert ("changed=0 " not in done.stdout) == changed
    if "journald" in (existing or ""):
        assert 'overrode {"log-driver": "journald"}' in done.stdout.replace("\\", "")
        assert [copy.read_text() for copy in path.parent.glob("daemon.json.*~")] == [existing]
