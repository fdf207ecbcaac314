#!/usr/bin/python
"""Reads what a name server was last deployed with. Read-only.

Returns:
    domains (list): The zones that it serves. Empty on a new server.
    ports (dict): By mode, the port on which it checks the edges.
    files (list): The text of its configuration, of its zone with placeholders, and of its health checker's settings.
"""

from __future__ import annotations

import json
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.holdfast_host import text

ARGUMENT_SPEC = {
    "domain": {"type": "str", "required": True},  # the zone to read
}
GDNSD = Path("/etc/gdnsd")
HELD = Path("/etc/holdfast/dns_failover")


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    files = [text(GDNSD / "config"), text(HELD / f"{module.params['domain']}.zone"), text(HELD / "watch.json")]
    domains = sorted(file.name for file in GDNSD.glob("zones/[!.]*")) if (HELD / "state.json").exists() else []
    try:
        ports = json.loads(files[-1])["ports"]
    except (ValueError, KeyError):
        ports = {}
    module.exit_json(changed=False, domains=domains, ports=ports, files=[file.strip() for file in files])


if __name__ == "__main__":
    main()
