"""SSH settings for an inventory that several operators share: its known_hosts file, and each operator's own private
key.

This is a vars plugin, and not part of playbooks/group_vars, so that ad hoc commands such as the one that releases a
lock get them too.
"""

DOCUMENTATION = """
name: team_ssh
short_description: Trusts the inventory's known_hosts file, and applies HOLDFAST_SSH_KEY
description:
  - Adds the file C(known_hosts) beside the inventory to the host keys that ssh trusts.
    An inventory's own C(ansible_ssh_args) wins.
  - The environment variable C(HOLDFAST_SSH_KEY) replaces the inventory's private key file.
author: Holdfast
"""

import functools
import os
import shlex
from typing import Any

from ansible import constants
from ansible.inventory.host import Host
from ansible.plugins.loader import connection_loader
from ansible.plugins.vars import BaseVarsPlugin


@functools.cache
def ssh_args(known_hosts: str) -> str:
    """Add `known_hosts` to ssh_args as a global file, which ssh reads in addition to the user's own and never
    writes.
    """
    connection_loader.get("ssh", class_only=True)  # loading the plugin registers the ssh_args setting
    configured = constants.config.get_config_value("ssh_args", plugin_type="connection", plugin_name="ssh")
    quoted = known_hosts.replace("\\", "\\\\").replace('"', '\\"')
    option = f'GlobalKnownHostsFile="{quoted}" /etc/ssh/ssh_known_hosts'
    return f"{configured} -o {shlex.quote(option)}"


class VarsModule(BaseVarsPlugin):
    is_stateless = True

    def get_vars(self, loader: Any, path: str, entities: list[Any]) -> dict[str, Any]:
        for entity in entities:
            if isinstance(entity, Host):
                key = os.environ.get("HOLDFAST_SSH_KEY")
                return {"ansible_ssh_private_key_file": os.path.abspath(os.path.expanduser(key))} if key else {}
            # Variables of `all` for the playbook's directory have the lowest precedence (ansible.cfg).
            if entity.name == "all" and path == loader.get_basedir():
                directory = next(filter(None, (host.vars.get("inventory_dir") for host in entity.get_hosts())), None)
                if directory and os.path.isfile(known_hosts := os.path.join(directory, "known_hosts")):
                    return {"ansible_ssh_args": ssh_args(known_hosts)}
        return {}
