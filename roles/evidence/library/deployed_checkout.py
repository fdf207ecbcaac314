#!/usr/bin/python
"""The host's record of the checkout that last deployed to it."""

from __future__ import annotations

import json
import time
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: deployed_checkout
short_description: Reads or writes the record of the deployed checkout
description: Never reports a change, because the record differs for each operator and commit, and affects no service.
options:
  path: {type: path, required: true, description: The record's file.}
  checkout: {type: dict, description: The description to record. Without it the module only reads.}
author: Holdfast
"""
EXAMPLES = "- deployed_checkout: {path: /etc/holdfast/deployed.json}"
RETURN = "record: {type: dict, returned: success, description: The previous description with its time; empty if there is none.}"


def read(path: Path) -> dict[str, Any]:
    """A damaged record counts as none, because it must not stop a failover."""
    try:
        record = json.loads(path.read_text())
    except (OSError, ValueError):
        return {}
    return record if isinstance(record, dict) and "time" in record else {}


def main() -> None:
    options = {"path": {"type": "path", "required": True}, "checkout": {"type": "dict"}}
    module = AnsibleModule(argument_spec=options, supports_check_mode=True)
    path = Path(module.params["path"])
    record = read(path)
    if module.params["checkout"] and not module.check_mode:
        path.parent.mkdir(mode=0o755, exist_ok=True)
        new = path.with_suffix(".new")
        new.write_text(json.dumps(module.params["checkout"] | {"time": time.time()}, indent=1) + "\n")
        new.replace(path)
    module.exit_json(changed=False, record=record)


if __name__ == "__main__":
    main()
