#!/usr/bin/python
"""Inspects the running host, and optionally repairs the differences by running their fixes.

A fix that fails is a warning, because the roles that run afterwards may remove its cause.

Returns:
    differences (list): What differs now. See Difference in holdfast_inspection; each also has `critical`.
    unchecked (dict): The areas that could not be read, each with the reason.
"""

from __future__ import annotations

import contextlib
import json
import time

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.holdfast_inspection import DEPLOYED, Difference, Expected, Inspection, inspect

ARGUMENT_SPEC = {
    "expected": {"type": "dict", "required": True},  # see Expected in holdfast_inspection
    "repair": {"type": "bool", "default": False},  # whether to run the fixes
}
FIX_SECONDS = 120
#: How long the service needs to reconnect to nodes that were cut off.
RECONNECT_SECONDS = 5


def deployed_part(expected: Expected) -> Expected:
    """Leaves out the units that the inventory has added since the last deployment."""
    with contextlib.suppress(OSError, ValueError, KeyError):
        deployed = json.loads(DEPLOYED.read_text())["units"]
        return {**expected, "units": [unit for unit in expected["units"] if unit in deployed]}
    return expected


def repair(module: AnsibleModule, expected: Expected) -> tuple[Inspection, list[Difference]]:
    """Returns the last inspection, and what was repaired. One repair can reveal more, as starting Docker does."""
    tried: set[str] = set()
    repaired: list[Difference] = []
    while True:
        found = inspect(expected)
        due = [one for one in found.differences if one.fix and not one.manual and one.fix not in tried]
        if not due:
            return found, repaired
        for difference in due:
            tried.add(difference.fix)
            code, stdout, stderr = module.run_command(["timeout", str(FIX_SECONDS), "sh", "-c", difference.fix])
            if code == 0:
                repaired.append(difference)
            else:
                module.warn(f"{difference.what} `{difference.fix}` failed: {(stderr or stdout).strip() or code}")


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    expected = deployed_part(module.params["expected"])
    repairs = module.params["repair"] and not module.check_mode
    found, repaired = repair(module, expected) if repairs else (inspect(expected), [])
    if any(one.offline for one in repaired):
        time.sleep(RECONNECT_SECONDS)
    module.exit_json(changed=bool(repaired), **found.as_json())


if __name__ == "__main__":
    main()
