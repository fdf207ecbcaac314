"""Checks and assembles a host's kernel, firewall and Docker settings."""

import re
from collections.abc import Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any

from jinja2.filters import do_int

OCTET = r"(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])"
IPV4_NETWORK = re.compile(rf"({OCTET}\.){{3}}{OCTET}(/(3[0-2]|[12]?[0-9]))?$")
#: A loose pattern. nft does the strict validation.
IPV6_NETWORK = re.compile(r"[0-9a-fA-F]*:[0-9a-fA-F:]+(/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))?$")
NEEDED_SYSCTL = (
    "net.ipv4.ip_forward",
    "net.ipv4.conf.all.forwarding",
    "net.ipv4.conf.default.forwarding",
    *(f"user.max_{kind}_namespaces" for kind in ("ipc", "mnt", "net", "pid", "uts")),
)


def fatal_sysctl(settings: Mapping[str, object]) -> list[str]:
    """The names that turn off something that containers need."""
    off = (name for name, value in settings.items() if str(value).strip().lower() in ("0", "false"))
    return [
        name
        for name in off
        if any(fnmatchcase(needed, name.removeprefix("-").replace("/", ".")) for needed in NEEDED_SYSCTL)
    ]


def invalid_openings(openings: Sequence[Mapping[str, Any]]) -> list[str]:
    """The names of the firewall openings that lack a source or valid ports."""
    return [
        opening["name"]
        for opening in openings
        if not (
            opening.get("from")
            and opening.get("ports")
            and all(1 <= do_int(port) <= 65535 for port in opening["ports"])
        )
    ]


def invalid_networks(sources: Sequence[object], admin_networks: Sequence[object]) -> list[str]:
    """The entries that are no address or network. Only the openings' `sources` may also be `any` or `containers`."""
    networks = [*admin_networks, *(source for source in sources if source not in ("any", "containers"))]
    distinct = dict.fromkeys(map(str, networks))
    return [network for network in distinct if not (IPV4_NETWORK.match(network) or IPV6_NETWORK.match(network))]


def docker_network_settings(pools: Sequence[Mapping[str, object]], bip: str, mtu: int) -> dict[str, object]:
    """The network settings for daemon.json, without those that are left to Docker."""
    settings: dict[str, object] = {}
    if pools:
        settings["default-address-pools"] = pools
    if bip:
        settings["bip"] = bip
    if mtu:
        settings["mtu"] = mtu  # covers only the default bridge
        settings["default-network-opts"] = {"bridge": {"com.docker.network.driver.mtu": str(mtu)}}
    return settings


FILTERS = {
    "fatal_sysctl": fatal_sysctl,
    "invalid_openings": invalid_openings,
    "invalid_networks": invalid_networks,
    "docker_network_settings": docker_network_settings,
}
