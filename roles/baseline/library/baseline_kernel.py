#!/usr/bin/python
"""Applies kernel settings to the running kernel.

A `trial` remembers the previous values, until a run without it or a reboot. If a later run no longer has such a
setting, it restores that value. So reverting an edit undoes it.

Returns:
    settings (dict): The settings, without those for IPv6 if the kernel has no IPv6.
    differs (bool): Whether the kernel had other values.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "settings": {"type": "dict", "required": True},  # names as in sysctl.conf, where * matches one component
    "trial": {"type": "bool", "default": False},  # whether to remember the previous values
}
KERNEL = Path("/proc/sys")
TRIAL = Path("/run/holdfast-kernel-trial.json")


def files(name: str) -> list[str]:
    """If a name's first separator is a dot, sysctl swaps its dots and slashes."""
    name = name.removeprefix("-")
    swapped = name if "/" in name.partition(".")[0] else name.translate(str.maketrans("./", "/."))
    return sorted(map(str, KERNEL.glob(swapped)))


def read(file: str) -> str:
    return " ".join(Path(file).read_text().split())


def wanted_values(module: AnsibleModule, settings: Mapping[str, object]) -> dict[str, str]:
    """File -> value. As in sysctl.conf, a name with * yields to an exact one, and a name with - may be unknown."""
    values: dict[str, str] = {}
    for name in sorted(settings, key=lambda name: "*" not in name):
        if not files(name) and "*" not in name and not name.startswith("-"):
            module.fail_json(msg=f"The kernel has no setting {name}. Correct it in baseline_sysctl, or remove it.")
        values |= dict.fromkeys(files(name), " ".join(str(settings[name]).split()))
    return values


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    settings = module.params["settings"]
    if not (KERNEL / "net/ipv6").exists():
        settings = {name: value for name, value in settings.items() if not name.startswith("net.ipv6.")}
    previous = json.loads(TRIAL.read_text()) if TRIAL.exists() else {}
    values = {file: value for file, value in previous.items() if Path(file).exists()} | wanted_values(module, settings)
    wrong = {file: read(file) for file in values if read(file) != values[file]}
    if not module.check_mode:
        if module.params["trial"]:
            TRIAL.write_text(json.dumps(wrong | previous))
        for file in wrong:
            try:
                Path(file).write_text(values[file])
            except OSError as error:
                cause = f"The kernel rejects '{values[file]}' for {file}: {error.strerror}"
                module.fail_json(msg=f"{cause}. Correct it in baseline_sysctl, or remove it.")
        if not module.params["trial"]:
            TRIAL.unlink(missing_ok=True)
    module.exit_json(changed=bool(wrong), differs=bool(wrong), settings=settings)


if __name__ == "__main__":
    main()
