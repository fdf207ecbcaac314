#!/usr/bin/python
"""Reads a host's deployment state from its files: whether it is deployed, which nodes it has run, and its region's node
addresses.

Read-only. All results are empty on a new host.

Returns:
    deployed (bool): Whether anything of Holdfast was installed.
    work (str): What the mark says; empty without one.
    restart (str): Why the host needs a reboot; otherwise empty.
    control (bool): Whether it is the control machine.
    recorded (list): The nodes that have had data on this host.
    region (str): The region that its service is for; empty where there is none.
    nodes (dict): Where its service looks for each of the region's nodes, as address:port.
    access (dict): By node, the SSH host (ssh) and public_address, if they are not its address.
"""

from __future__ import annotations

import json
import os
import re
from pathlib import Path
from typing import TYPE_CHECKING

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.upkeep_reboot import restart, text_of

if TYPE_CHECKING:  # hosts do not have this package
    from holdfast_ops.hosts.replacement import HostState

ARGUMENT_SPEC = {
    "mark": {"type": "path", "required": True},  # marker file for maintenance in progress: replace or update
    "control": {"type": "str", "default": ""},  # the identity of the control machine
    "top": {"type": "path", "default": "/"},  # root of the host's file system
}


def setting(text: str, name: str) -> str:
    found = re.search(rf"^  {name}: (.*)$", text, re.M)
    return found[1].strip().strip('"') if found else ""


def look(top: Path, mark: str, control: str = "") -> HostState:
    service = top / "opt/holdfast/app.yaml"
    text = service.read_text() if service.is_file() else ""
    places = (part.partition("=") for part in setting(text, "NODES").split(",") if "=" in part)
    return {
        "deployed": (top / "etc/holdfast/tls").is_dir(),
        "work": text_of(top / mark.lstrip("/")),
        "restart": restart(top, os.uname().release),
        "control": bool(control) and control == text_of(top / "etc/machine-id"),
        "recorded": sorted(path.parent.name for path in (top / "etc/holdfast/redis").glob("*/recorded")),
        "region": setting(text, "REGION"),
        "nodes": {name.strip(): place.strip() for name, _, place in places},
        "access": json.loads(text_of(top / "etc/holdfast/deployment.json") or "{}").get("access", {}),
    }


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    module.exit_json(changed=False, **look(Path(module.params["top"]), module.params["mark"], module.params["control"]))


if __name__ == "__main__":
    main()
