#!/usr/bin/python
"""The host's record of the checkout that last deployed to it.

Never reports a change, because the record differs for each operator and commit, and affects no service.

Returns:
    record (dict): The previous description with its time, and the token history; empty if there is neither.
"""

from __future__ import annotations

import json
import time
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "path": {"type": "path", "required": True},  # the record's file
    "checkout": {"type": "dict"},  # The description to record. Without it the module only reads.
    # The deployed tokens' hashes. Earlier ones that it lacks are recorded as revoked.
    "tokens": {"type": "list", "elements": "str", "default": [], "no_log": False},
    # The record as this run first read it. Fails if another run has deployed different tokens since.
    "checked": {"type": "dict"},
}


def read(path: Path) -> dict[str, Any]:
    """Returns the record, or {} if it is missing or damaged: a damaged record must not stop a failover."""
    try:
        record = json.loads(path.read_text())
    except (OSError, ValueError):
        return {}
    return record if isinstance(record, dict) and "time" in record else {}


def write(path: Path, record: dict[str, Any]) -> None:
    new = path.with_suffix(".new")
    new.write_text(json.dumps(record | {"time": time.time()}, indent=1) + "\n")
    new.replace(path)


def token_history(record: dict[str, Any], hashes: list[str]) -> dict[str, list[str]]:
    """Returns the current and the revoked API token hashes after deploying `hashes`.

    If `hashes` is empty, both stay as they are.

    Keeps only 12 digits of each hash, because every user can read the record.
    """
    before = set(record.get("tokens", []))
    now = {digest[:12] for digest in hashes} or before
    return {"tokens": sorted(now), "revoked_tokens": sorted({*record.get("revoked_tokens", []), *(before - now)})}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    path = Path(module.params["path"])
    # The history has its own file so that it survives a downgrade: release 0.2.0 overwrites the record.
    history_path = path.with_name("deployed-tokens.json")
    record = read(path)
    if history := read(history_path):
        # without a description, this host must not count as the latest deployment
        record = history | {"time": 0} | record
    if module.params["checkout"] and not module.check_mode:
        updated, checked = token_history(record, module.params["tokens"]), module.params["checked"]
        if checked is not None and record.get("tokens", []) not in (checked.get("tokens", []), updated["tokens"]):
            problem = "Another run has changed the tokens since this one began, and this one would undo that."
            module.fail_json(msg=f"{problem} Update your checkout, then repeat the command.")
        path.parent.mkdir(mode=0o755, exist_ok=True)
        write(history_path, updated)
        write(path, module.params["checkout"])
    module.exit_json(changed=False, record=record)


if __name__ == "__main__":
    main()
