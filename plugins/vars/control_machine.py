"""Ensures that `localhost` is the control machine, whatever an inventory sets for all hosts.

Inventory variables override the keywords `connection: local` and `become: false`. So `ansible_become: true` under
`all`, or a `localhost` entry that inherits `ansible_connection: ssh`, would run the tasks that handle the CA key, the
vault and the evidence as another user or on another machine. Host variables from a vars plugin take precedence over the
inventory.
"""

DOCUMENTATION = """
name: control_machine
short_description: Runs tasks for localhost on the control machine, as the user and with the Python of ansible-playbook
description: Sets the connection variables of C(localhost), unless the inventory deploys to a host of that name.
author: Holdfast
"""

import sys
from typing import Any

from ansible import constants
from ansible.inventory.host import Host
from ansible.plugins.vars import BaseVarsPlugin

#: A host in one of these groups is a server, whatever its name is. playbooks/preflight.yml checks one that is called
#: localhost.
DEPLOYED_TO = {"zones", "operations"}


class VarsModule(BaseVarsPlugin):
    is_stateless = True

    def get_vars(self, loader: Any, path: str, entities: list[Any]) -> dict[str, Any]:
        for host in entities:
            if (
                isinstance(host, Host)
                and host.name in constants.LOCALHOST
                and DEPLOYED_TO.isdisjoint(group.name for group in host.groups)
            ):
                return {
                    "ansible_connection": "local",
                    "ansible_become": False,
                    "ansible_python_interpreter": sys.executable,
                }
        return {}
