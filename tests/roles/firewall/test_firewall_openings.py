"""The text of the firewall rules, for machines that cannot load them. The role's Molecule scenario sends packets."""

import re

import pytest

from tests.support.role_rendering import render

DOCKER_DNAT_PRIORITY = -100


def inbound_rules(*sources):
    """The lines of the chain that filters arriving packets, with port 6379 opened to `sources`."""
    text = render(
        "firewall",
        "rules.nft",
        ansible_managed="a test",
        firewall_ssh_port=22,
        firewall_admin_networks=["192.0.2.0/24"],
        firewall_openings=[{"name": "redis", "ports": [6379], "from": sources}],
    )
    chain = re.search(r"(?ms)^    chain arriving \{\n(.*?)^    \}", text)[1]
    return [line.strip() for line in chain.splitlines() if line.strip()]


@pytest.mark.parametrize(
    ("sources", "matches"),
    [
        ([], []),
        (["containers"], []),
        (["10.0.0.1", "10.1.0.0/16"], ["ip saddr { 10.0.0.1, 10.1.0.0/16 }"]),
        (["10.0.0.1", "2001:db8::/32"], ["ip saddr { 10.0.0.1 }", "ip6 saddr { 2001:db8::/32 }"]),
        (["any"], [""]),
    ],
)
def test_a_port_is_open_only_to_its_sources(sources, matches):
    accepting = [rule for rule in inbound_rules(*sources) if "6379" in rule]
    assert [rule.partition("tcp dport")[0].strip() for rule in accepting] == matches


def test_other_packets_are_dropped():
    assert inbound_rules()[-1] == "counter drop"


def test_packets_are_filtered_before_docker_forwards_them():
    priority = re.match(r"type filter hook prerouting priority (-?\d+);", inbound_rules()[0])[1]
    assert int(priority) < DOCKER_DNAT_PRIORITY
