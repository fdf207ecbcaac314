"""The filters with which roles check their input and choose what to work on."""

import pytest
from holdfast_ops.checklist import unconfigured_items
from holdfast_ops.hosts import dns, settings
from holdfast_ops.pki.trust import shares_certificate
from holdfast_ops.restore.drill import backups_of
from holdfast_ops.rollout.image_lock import current_images, lost_images

EDGE = {"zone": 1, "address": "192.0.2.1"}


@pytest.mark.parametrize(
    "edge",
    [
        "192.0.2.1",
        {"zone": "a"},
        {"address": "192.0.2.1"},
        EDGE | {"zone": False},
        EDGE | {"zone": "a b"},
        EDGE | {"address": "192.0.2.01"},
        EDGE | {"address": 1},
        EDGE | {"address6": "2001:DB8::1"},
        EDGE | {"host": ""},
    ],
)
def test_an_invalid_edge_is_reported(edge):
    assert dns.dns_invalid_edges([EDGE, edge, EDGE | {"host": "a1.test", "address6": "2001:db8::1"}]) == [edge]


def test_only_other_programs_on_the_same_address_occupy_the_dns_port():
    line = 'udp UNCONN 0 0 {} 0.0.0.0:* users:(("{}",pid=1,fd=3))'.format
    harmless = [line("127.0.0.53%lo:53", "resolved"), line("192.0.2.1:53", "gdnsd"), line("*:5353", "avahi")]
    conflicts = [line(f"{address}:53", "named") for address in ("192.0.2.1%eth0", "0.0.0.0", "*", "[::]")]
    assert dns.dns_port_conflicts(harmless + conflicts, "192.0.2.1") == conflicts


def test_a_silent_name_server_is_not_stuck():
    observations = [{"server": name, "answers": name != "down"} for name in ("up", "down", "stuck")]
    assert dns.dns_stuck_servers(observations, ["up"]) == ["stuck"]


def test_only_openings_may_use_keywords_as_networks():
    sources = ["any", "containers", "192.0.2.7", "2001:db8::/32", "10.0.0.0/33", "office", "office", 10]
    assert settings.invalid_networks(sources, ["10.0.0.0/8", "any"]) == ["any", "10.0.0.0/33", "office", "10"]


def test_docker_gets_only_the_given_settings_and_the_mtu_for_every_bridge():
    assert settings.docker_network_settings([], "", 0) == {}
    options = {"bridge": {"com.docker.network.driver.mtu": "1400"}}
    assert settings.docker_network_settings([], "", 1400) == {"mtu": 1400, "default-network-opts": options}


def test_ca_bundles_are_compared_by_their_certificates():
    pem = "# a comment\n-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n".format
    assert shares_certificate(pem("b2xk") + pem("bm\r\nV3"), pem("bmV3"))
    assert not shares_certificate(pem("b2xk"), pem("bmV3"))
    assert not shares_certificate("no certificate", "no certificate")


def test_an_image_is_current_or_lost_only_if_its_sources_are_unchanged():
    statuses = {"current": 200, "edited": 200, "lost": 404, "moved": 404}
    responses = [{"item": {"name": name}, "status": status} for name, status in statuses.items()]
    sources = dict.fromkeys(statuses, "1")
    locked = {name: f"here:5000/{name}" for name in statuses} | {"moved": "there:5000/moved", "sources": sources}
    hashes = sources | {"edited": "2", "new": "1"}
    assert current_images(responses, locked, hashes) == ["current"]
    assert lost_images(["edited", "lost", "moved", "new"], locked, hashes, "here:5000") == ["lost"]
    assert lost_images(["new"], {}, hashes, "here:5000") == []


@pytest.mark.parametrize(("host", "node", "chosen"), [("a", "all", "ax ay"), ("all", "y", "ay by"), ("c", "x", "")])
def test_a_drill_selects_backups_by_host_and_node(host, node, chosen):
    backups = [{"host": pair[0], "node": pair[1]} for pair in ("ax", "ay", "bx", "by")]
    assert [one["host"] + one["node"] for one in backups_of(backups, host, node)] == chosen.split()


def test_only_unconfigured_alerting_is_pending():
    assert unconfigured_items([{"name": "critical"}], "") == ["Health is watched from outside"]
    assert unconfigured_items([], "https://example.net/") == ["Alerts are defined and delivered"]
