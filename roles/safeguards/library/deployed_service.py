#!/usr/bin/python
"""Reads what a host's clients and peers rely on today. Read-only.

Returns:
    deployed (dict): See Deployed in holdfast_ops.changes.service.
    unverified (list): The rollout steps that began on this host, and have not passed their checks.
"""

from __future__ import annotations

import re
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.holdfast_host import edge_ports, guard, output, text
from ansible.module_utils.holdfast_zone import STEPS, certificate_names

ARGUMENT_SPEC = {
    "nodes": {"type": "list", "elements": "str", "required": True},  # the host's nodes
}


def own_rsyslog_files() -> list[str]:
    """The rsyslog configuration that somebody added or edited. Role logs runs rsyslog without it."""
    if not Path("/usr/sbin/rsyslogd").exists():
        return []
    edited = re.findall(r"/etc/rsyslog\.conf$", output("dpkg", "--verify", "rsyslog"), re.MULTILINE)
    files = sorted(str(file) for file in Path("/etc/rsyslog.d").glob("*.conf"))
    return edited + [
        file for file in files if re.search(r"(?m)^\s*[^#\s]", text(file)) and not output("dpkg", "--search", file)
    ]


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    exists, settings = Path("/etc/holdfast/tls").is_dir(), text("/opt/holdfast/app.yaml")
    guards = [fields for fields in map(guard, module.params["nodes"]) if fields]
    deployed = {
        "exists": exists,
        "edge_ports": edge_ports(),
        "certificate_names": certificate_names(),
        "has_standby": " PEER_NODES: " in settings,
        "has_witness": " WITNESS: " in settings,
        "switches": [fields.get("failover", "") for fields in guards],
        "epoch": max((int(fields.get("region_epoch") or 0) for fields in guards), default=0),
        "rsyslog_files": [] if exists else own_rsyslog_files(),
    }
    module.exit_json(changed=False, deployed=deployed, unverified=[file.stem for file in STEPS.glob("*.json")])


if __name__ == "__main__":
    main()
