"""Renders the edge's haproxy.cfg, and adapts it to run on loopback, outside its container."""

import re
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from tests.support import ROOT
from tests.support.role_rendering import ROLES, render

#: Matches an address of the edge container itself: `:5001`, `*:5001`, `0.0.0.0:5001` or `127.0.0.1:8404`.
LOCAL = r"(?:\*|0\.0\.0\.0|127\.0\.0\.1)?:(\d+)\b"
VARIABLES = {
    "edge_zone": "a",
    "edge_maxconn": 100,
    "edge_replicas": 1,
    "__edge_ciphers": ["ECDHE-ECDSA-AES128-GCM-SHA256"],
}
HAPROXY = ROOT / ".venv/bin/haproxy"


def haproxy_config(**variables: Any) -> str:
    return render("edge", "haproxy.cfg", **VARIABLES | variables)


def on_loopback(
    config: str, directory: Path, addresses: Mapping[str, str], free_port: Callable[[], int]
) -> tuple[str, dict[int, int]]:
    """Replace addresses, ports and paths, and nothing else.

    Returns the configuration and {container's port: port on 127.0.0.1}.

    `addresses` maps the `host:port` of every other container to its replacement. `directory` stands for /etc/haproxy,
    /run/haproxy and /run/holdfast.
    """
    ports = {int(port): free_port() for port in re.findall(rf"(?m)^\s*bind {LOCAL}", config)}
    config = re.sub(
        rf"(?<=\s){LOCAL}",
        lambda found: f"127.0.0.1:{ports[int(found[1])]}" if int(found[1]) in ports else found[0],
        config,
    )
    for address, replacement in addresses.items():
        assert f" {address}" in config, f"haproxy.cfg does not use {address}"
        config = config.replace(f" {address}", f" {replacement}")
    # Give abstract sockets a unique prefix, because the whole network namespace shares their names.
    config = config.replace("abns@", f"abns@{min(ports.values())}-")
    config = config.replace("lua-load /etc/haproxy", f"lua-load {ROLES}/edge/files")
    return re.sub(r"/(etc/haproxy|run/haproxy|run/holdfast)\b", str(directory), config), ports
