#!/usr/bin/python
"""Reads a host's own addresses, its SSH host key, and how far Holdfast is installed.

Read-only.

Returns:
    state (dict): interfaces (IPv4 addresses, without loopback), ssh_key (Ed25519, or empty), firewalled (by role
        firewall), isolated (by a drill), deployed (it has certificates).
"""

import re
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule


def main() -> None:
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    # Read the local addresses from the routing table. A test bind would always succeed, because role baseline sets
    # ip_nonlocal_bind.
    local = re.findall(r"-- (?!127\.)(\S+)\n(?: +/.*\n)*? +/32 host LOCAL", Path("/proc/net/fib_trie").read_text())
    key = Path("/etc/ssh/ssh_host_ed25519_key.pub")
    state = {
        "interfaces": sorted(set(local)),
        "ssh_key": key.read_text().split()[1] if key.is_file() else "",
        "firewalled": Path("/etc/holdfast/firewall/rules.nft").exists(),
        "isolated": Path("/etc/holdfast/firewall/isolation.nft").exists(),
        "deployed": Path("/etc/holdfast/tls").is_dir(),
    }
    module.exit_json(changed=False, state=state)


if __name__ == "__main__":
    main()
