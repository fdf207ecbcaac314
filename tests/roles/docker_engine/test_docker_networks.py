"""Docker's own networks must not take those of the people and hosts that reach a host, nor the host's own settings away."""

import ipaddress
import json

import pytest
from own_host import OwnHost
from programs import succeeded
from role_modules import load

MODULE = load("docker_engine", "docker_engine_networks")
OURS = {"log-driver": "json-file", "log-opts": {"max-size": "10m", "max-file": "3"}, "live-restore": True, "userland-proxy": False}
THE_SAME = (
    '{"log-driver": "json-file",\n  "log-opts": {"max-size": "10m", "max-file": "3"},   "live-restore": true, "userland-proxy": false}'
)


def networks(*texts: str) -> list[ipaddress.IPv4Network]:
    return [ipaddress.ip_network(text) for text in texts]


def test_the_engines_choice_is_known():
    """As Docker 26.1.5 chose, on a host with these direct routes and this name server."""
    avoided = networks("172.17.0.0/16", "172.23.5.7/32", "172.20.0.5/32")
    seconds = [18, 19, 21, 22, *range(24, 32)]
    taken = [f"172.{second}.0.0/16" for second in seconds] + ["192.168.0.0/20", "192.168.16.0/20"]
    assert MODULE.chosen({}, True, 13, avoided) == networks(*taken)
    pools = {"default-address-pools": [{"base": "172.18.0.0/15", "size": 24}, {"base": "fd00:1::/48", "size": 64}]}
    assert MODULE.chosen(pools, True, 2, avoided) == networks("172.18.0.0/24", "172.18.1.0/24", "172.18.2.0/24")
    assert MODULE.chosen(pools | {"bip": "10.201.0.1/24"}, True, 1, avoided) == networks("10.201.0.0/24", "172.18.0.0/24")


@pytest.fixture
def host(tmp_path):
    """Behind a gateway."""
    host = OwnHost(tmp_path)
    for command in ("link add up0 type veth", "address add 10.0.0.11/24 dev up0", "link set up0 up", "route add default via 10.0.0.1"):
        assert host.run("ip", *command.split()).returncode == 0, command
    (host.etc / "resolv.conf").unlink(missing_ok=True)  # it may lead out of this /etc
    (host.etc / "docker").mkdir(exist_ok=True)
    (host.etc / "docker/daemon.json").unlink(missing_ok=True)
    yield host
    host.close()


def test_preflight_refuses_what_would_cut_somebody_off(host):
    registry = {"address": "ops1.example.net:5000", "username": "holdfast", "password": "0123456789abcdef", "ca_file": "/none"}
    given = {f"docker_engine_registry_{name}": value for name, value in registry.items()} | {"docker_engine_compose_files": ["edge.yaml"]}
    given["docker_engine_reached"] = [
        {"name": "regions", "networks": ["10.0.0.12", "172.18.20.12"], "needed": True},
        {"name": "firewall_admin_networks", "networks": ["172.16.0.0/12", "10.9.0.0/16"]},
    ]
    done = host.play("docker_engine", "preflight", **given)
    said = " ".join(done.stdout.split())
    assert done.returncode != 0 and "172.18.0.0/16 contains 172.18.20.12 (regions)" in said, said
    assert "172.16.0.0/12" not in said and "Set docker_engine_address_pools and docker_engine_bip" in said, said
    given["docker_engine_address_pools"] = [{"base": "10.201.0.0/16", "size": 24}]
    succeeded(host.play("docker_engine", "preflight", **given))


def test_a_host_that_serves_is_refused_only_for_what_the_system_needs_and_while_nothing_is_decided():
    there = dict(zip(["docker0", "br-0123456789ab"], networks("172.17.0.0/16", "172.18.0.0/16"), strict=True))
    people = [{"name": "firewall_admin_networks", "networks": ["172.18.5.0/24"]}]
    region = [{"name": "regions", "networks": ["172.18.20.12"], "needed": True}]
    decided = {"default-address-pools": [{"base": "10.201.0.0/16", "size": 24}]}

    def looked(settings, reached):
        found = MODULE.look(settings, 1, reached, there, networks("10.0.0.0/24"))
        return [one["address"] for one in found["refused"]], [one["address"] for one in found["already"]]

    assert looked({}, people) == ([], ["172.18.5.0/24"])
    assert looked({}, region) == (["172.18.20.12"], ["172.18.20.12"])
    assert looked(decided, region) == ([], ["172.18.20.12"])


@pytest.mark.parametrize(
    ("there", "more", "wanted", "changed"),
    [
        pytest.param(None, {}, OURS, True, marks=pytest.mark.long),
        (THE_SAME, {}, OURS, False),  # a change would restart the engine
        (
            '{"default-address-pools": [{"base": "10.201.0.0/16", "size": 24}], "mtu": 1450, "log-driver": "journald"}',
            {"docker_engine_bip": "10.202.0.1/24"},
            OURS | {"default-address-pools": [{"base": "10.201.0.0/16", "size": 24}], "mtu": 1450, "bip": "10.202.0.1/24"},
            True,
        ),
    ],
    ids=["none", "ours", "the host's own"],
)
def test_the_hosts_own_settings_stay(host, there, more, wanted, changed):
    path = host.etc / "docker/daemon.json"
    if there:
        path.write_text(there)
    done = succeeded(host.play("docker_engine", "daemon", **more))
    found = json.loads(path.read_text())
    assert {name: found.get(name) for name in wanted} == wanted
    assert ("changed=0 " not in done.stdout) == changed
    if "journald" in (there or ""):
        assert 'overrode {"log-driver": "journald"}' in done.stdout.replace("\\", "")
        assert [copy.read_text() for copy in path.parent.glob("daemon.json.*~")] == [there]
