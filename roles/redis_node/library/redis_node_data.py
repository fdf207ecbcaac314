#!/usr/bin/python
"""Finds the nodes that have no data on this host. Read-only.

Returns:
    empty (list): The nodes with neither an append-only file nor the marker of a new node.
    lost (list): Those among them that have run on this host before.
"""

from __future__ import annotations

from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "names": {"type": "list", "elements": "str", "required": True},  # the nodes
    "data_directory": {"type": "path", "required": True},  # has a directory for each node
    "configuration_directory": {"type": "path", "required": True},  # the same, with the record that a node has run
}
SIGNS_OF_DATA = ("appendonlydir/appendonly.aof.manifest", ".node-new")


def exists(*parts: str) -> bool:
    """Unlike Path.exists, this raises OSError if the disk cannot be read."""
    try:
        Path(*parts).lstat()
    except FileNotFoundError:
        return False
    return True


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    names, data, configuration = (module.params[name] for name in ARGUMENT_SPEC)
    try:
        empty = [name for name in names if not any(exists(data, name, sign) for sign in SIGNS_OF_DATA)]
        lost = [name for name in empty if exists(configuration, name, "recorded")]
    except OSError as error:
        module.fail_json(msg=f"Cannot read the nodes' directories: {error}. Check the host's disks and mounts.")
    module.exit_json(changed=False, empty=empty, lost=lost)


if __name__ == "__main__":
    main()
