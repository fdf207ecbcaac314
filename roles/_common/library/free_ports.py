#!/usr/bin/python
"""Fails if another program listens on a service's TCP ports. Read-only."""

from __future__ import annotations

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "ports": {"type": "list", "elements": "int", "required": True},  # the service's ports
    "programs": {"type": "list", "elements": "str", "required": True},  # the processes that may listen on them
    "fix": {"type": "str", "required": True},  # ends the error message
}
#: The kernel cuts off a process's name here.
NAME_LENGTH = 15


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    _, listeners, _ = module.run_command("ss --no-header --listening --tcp --numeric --processes", check_rc=True)
    allowed = [f'"{name[:NAME_LENGTH]}"' for name in module.params["programs"]]
    problems = [
        f"Port {port} is in use: {' '.join(fields)}."
        for port in module.params["ports"]
        for fields in map(str.split, listeners.splitlines())
        if fields[3].endswith(f":{port}") and not any(name in " ".join(fields) for name in allowed)
    ]
    if problems:
        module.fail_json(msg=" ".join([*problems, module.params["fix"]]))
    module.exit_json(changed=False)


if __name__ == "__main__":
    main()
