"""Makes inventories/lab an alias of the inventory that bin/lab generates.

The logic is in lib/holdfast_ops/lab/inventory.py.
"""

DOCUMENTATION = """
name: holdfast_lab
short_description: Loads the lab's inventory from its state directory
description:
  - Without a lab that this user can read, it provides the same hosts and settings, but no secrets.
  - A lab from before 0.3.0 is migrated on first use.
author: Holdfast
"""

import os
import runpy
import tempfile
from pathlib import Path
from typing import Any

from ansible.plugins.inventory import BaseInventoryPlugin
from ansible.plugins.loader import inventory_loader
from ansible.vars.plugins import get_vars_from_path

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from holdfast_ops import paths
from holdfast_ops.lab import inventory as lab_inventory
from holdfast_ops.lab import migration


class InventoryModule(BaseInventoryPlugin):
    NAME = "holdfast_lab"

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        super().parse(inventory, loader, path)
        migration.migrate()
        yaml = inventory_loader.get("ansible.builtin.yaml")
        if os.access(lab_inventory.HOSTS_FILE, os.R_OK):
            yaml.parse(inventory, loader, str(lab_inventory.HOSTS_FILE))
            for entity in (*inventory.groups.values(), *inventory.hosts.values()):
                for name, value in get_vars_from_path(loader, str(paths.DEPLOYMENT), [entity], "task").items():
                    inventory.set_variable(entity.name, name, value)
        else:
            with tempfile.NamedTemporaryFile("w") as file:
                print(lab_inventory.hosts_text(), file=file, flush=True)
                yaml.parse(inventory, loader, file.name)
        for host in inventory.groups["holdfast"].get_hosts():
            inventory.set_variable(host.name, "inventory_dir", str(paths.DEPLOYMENT))

        # Keep the group and variable names of earlier releases, which users' own playbooks may rely on.
        inventory.add_child(inventory.add_group("lab"), "holdfast")
        inventory.set_variable("all", "lab_state_dir", str(paths.STATE))
        inventory.set_variable("all", "lab_address_prefix", lab_inventory.address_prefix())
        for name, (number, *_) in lab_inventory.HOSTS.items():
            if name in inventory.hosts:
                inventory.set_variable(name, "lab_host_number", number)
