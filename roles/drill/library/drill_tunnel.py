#!/usr/bin/python
"""Finds out whether this SSH connection arrives through a tunnel that ends on the host. Read-only.

Run it without `become`, because sudo drops SSH_CONNECTION.

Returns:
    tunnel (str): A description of the tunnel; empty if none was found.
"""

from __future__ import annotations

import json
import os
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.holdfast_host import output

ARGUMENT_SPEC = {
    "address": {"type": "str", "required": True},  # the name or address that Ansible connects to
}
#: Link types whose packets leave the host inside others. Tailscale, OpenVPN, ZeroTier and Nebula use `tun`.
TUNNELS = "geneve gre gretap ip6gre ip6tnl ipip ovpn ovpn-dco sit tun vti vti6 vxlan wireguard xfrm".split()


def ip(*arguments: str) -> dict[str, Any]:
    found: list[dict[str, Any]] = json.loads(output("ip", "-json", "-details", *arguments) or "[]")
    return found[0] if found else {}


def is_loopback(address: str) -> bool:
    return address.startswith("127.") or address in ("::1", "localhost")


def tunnel(connection: str, address: str) -> str:
    """`connection` is SSH_CONNECTION: the client's address and port, then the server's."""
    if len(words := connection.split()) != 4:
        return ""
    client, _, server, _ = words
    if is_loopback(client):  # an agent relays the connection, unless the host is the control machine
        return "" if is_loopback(address) else "a relay on the host"
    device = ip("route", "get", client, "from", server).get("dev")
    kind = device and ip("link", "show", "dev", device).get("linkinfo", {}).get("info_kind")
    return f"the tunnel {device} ({kind})" if kind in TUNNELS else ""


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    module.exit_json(changed=False, tunnel=tunnel(os.environ.get("SSH_CONNECTION", ""), module.params["address"]))


if __name__ == "__main__":
    main()
