#!/usr/bin/python
"""Reads the ports and names by which clients reach this zone. Read-only, and independent of Docker, which may hang.

Returns:
    deployed (dict): `edge_ports` and `certificate_names`. Both are empty on a host without an edge.
"""

from __future__ import annotations

import re

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.holdfast_host import text
from ansible.module_utils.holdfast_zone import certificate_names

ARGUMENT_SPEC: dict[str, object] = {}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    published = re.findall(r':(\d+):500[12]"', text("/opt/holdfast/edge.yaml"))
    ports = [int(port) for port in published[:2]]  # CP and AP; more follow for further addresses
    module.exit_json(changed=False, deployed={"edge_ports": ports, "certificate_names": certificate_names()})


if __name__ == "__main__":
    main()
