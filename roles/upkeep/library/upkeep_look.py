#!/usr/bin/python
"""Reads a host's deployment state from its files: whether it is deployed, which nodes it has run, and its region's node addresses."""

from __future__ import annotations

import json
import os
import re
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.upkeep_reboot import restart, text_of

DOCUMENTATION = """
module: upkeep_look
short_description: Read a host's deployment state
description: Read-only. All results are empty on a new host.
options:
  mark: {type: path, required: true, description: "Marker file for maintenance in progress: replace or update."}
  control: {type: str, default: "", description: The identity of the control machine.}
  top: {type: path, default: /, description: Root of the host's file system.}
author: Holdfast
"""
RETURN = """
deployed: {type: bool, returned: success, description: Whether anything of Holdfast was installed.}
work: {type: str, returned: success, description: "What the mark says; empty without one."}
restart: {type: str, returned: success, description: Why the host needs a reboot; otherwise empty.}
control: {type: bool, returned: success, description: Whether it is the control machine.}
recorded: {type: list, returned: success, description: The nodes that have had data on this host.}
region: {type: str, returned: success, description: "The region that its service is for; empty where there is none."}
nodes: {type: dict, returned: success, description: "Where its service looks for each of the region's nodes, as address:port."}
access: {type: dict, returned: success, description: "By node, the SSH host (ssh) and public_address, if they are not its address."}
"""


def setting(text: str, name: str) -> str:
    found = re.search(rf"^  {name}: (.*)$", text, re.M)
    return found[1].strip().strip('"') if found else ""


def look(top: Path, mark: str, control: str = "") -> dict[str, object]:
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
    options = {
        "mark": {"type": "path", "required": True},
        "control": {"type": "str", "default": ""},
        "top": {"type": "path", "default": "/"},
    }
    module = AnsibleModule(argument_spec=options, supports_check_mode=True)
    module.exit_json(changed=False, **look(Path(module.params["top"]), module.params["mark"], module.params["control"]))


if __name__ == "__main__":
    main()
