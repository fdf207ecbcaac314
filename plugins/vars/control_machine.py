"""Keeps `localhost` the control machine, whatever an inventory says for all hosts.

A variable of the inventory wins over the keywords `connection: local` and `become: false`. So `ansible_become: true` under `all`, or an
entry `localhost` that inherits `ansible_connection: ssh`, would move the steps that handle the CA's key, the vault and the evidence to
another user or another machine. Ansible ranks what a vars plugin says of a host above everything in the inventory.
"""

from __future__ import annotations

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

#: A host in one of these groups is a server, whatever its name is. playbooks/preflight.yml checks one that is called localhost.
DEPLOYED_TO = {"zones", "operations"}


class VarsModule(BaseVarsPlugin):
    is_stateless = True

    def get_vars(self, loader: Any, path: str, entities: list[Any]) -> dict[str, Any]:
        for host in entities:
            if isinstance(host, Host) and host.name in constants.LOCALHOST and DEPLOYED_TO.isdisjoint(group.name for group in host.groups):
                return {"ansible_connection": "local", "ansible_become": False, "ansible_python_interpreter": sys.executable}
        return {}
