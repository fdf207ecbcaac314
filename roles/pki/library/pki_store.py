"""The distributor's side of the action pki_supply.

Keeps one file of future certificates per host, and returns the identity and end of each.
"""

import contextlib
import json
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "directory": {"type": "path", "required": True},  # where the files are
    "hosts": {"type": "list", "elements": "str", "required": True},  # the files of all other hosts are deleted
    "write": {"type": "dict", "default": {}},  # new contents by host
}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    given, stored = module.params, {}
    directory = Path(given["directory"])
    removed = [path for path in directory.glob("*.json") if path.stem not in given["hosts"]]
    if not module.check_mode:
        for path in removed:
            path.unlink()
        for host, supply in given["write"].items():
            directory.mkdir(exist_ok=True)
            directory.chmod(0o755)
            new = directory / f"{host}.new"
            new.write_text(json.dumps(supply))
            new.chmod(0o644)
            new.replace(directory / f"{host}.json")
    for host in given["hosts"]:
        with contextlib.suppress(FileNotFoundError, ValueError, KeyError):  # a missing or damaged file is written again
            supply = json.loads((directory / f"{host}.json").read_text())
            stored[host] = {"identity": supply["identity"], "end": supply["end"]}
    module.exit_json(changed=bool(removed or given["write"]), stored=stored)


if __name__ == "__main__":
    main()
