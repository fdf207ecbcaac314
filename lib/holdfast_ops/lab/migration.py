"""Migrates a lab from before 0.3.0, which has one file per secret, to a generated inventory and a vault.

Its hosts need no change.
"""

import json
import os
from typing import Any

from .. import paths
from ..vault import pipe
from . import inventory

TOKEN_LIST = paths.SECRETS / "api_tokens.json"
ROTATED = ("secret_key", "redis_service_password", "redis_operator_password", "redis_replica_password")
SETTINGS = """\
# This lab keeps the settings that it was created with.
# To get today's defaults, delete this file and host_vars, and run bin/lab.
backup_wanted: "{{ (production_state_dir ~ '/backups') is exists }}"
app_log_level: INFO
app_token_rate_limits: ""
"""
#: Checklist waivers for a migrated lab. They are written as host variables, to take precedence over containers.yml.
WAIVERS = """\
verify_accepted:
  The kernel records changes of rights and settings: containers share one kernel
  LOG_LEVEL is WARNING or ERROR: see group_vars/all/migrated.yml
  Backups are made and recent: see group_vars/all/migrated.yml
  A restore was proven within a week: see group_vars/all/migrated.yml
"""


def migrate() -> None:
    """Migrate the lab if it is from before 0.3.0.

    The vault is written last, so an interrupted migration resumes. The old secret files stay.
    """
    if not os.access(TOKEN_LIST, os.R_OK) or inventory.VAULT.exists():
        return
    paths.DEPLOYMENT.mkdir(mode=0o700, exist_ok=True)
    for old in (paths.STATE / name for name in (*inventory.LINKED, "ssh/operators")):
        if old.exists() and not (new := paths.DEPLOYMENT / old.name).exists():
            old.rename(new)
    inventory.write()
    inventory.write_private(inventory.VARIABLES / "migrated.yml", SETTINGS)
    (paths.DEPLOYMENT / "host_vars").mkdir(exist_ok=True)
    for host in inventory.HOSTS:
        inventory.write_private(paths.DEPLOYMENT / f"host_vars/{host}.yml", WAIVERS)
    if (paths.STATE / "witness").exists():
        inventory.add_witness()
    text = "".join(f"vault_{name}: {json.dumps(value)}\n" for name, value in _secrets().items())
    inventory.write_private(
        inventory.VAULT, pipe.run("encrypt", text.encode(), paths.VAULT_PASSWORD.read_bytes().strip()).decode()
    )


def _secrets() -> dict[str, Any]:
    """The old lab's secrets by variable name, without the prefix vault_."""
    files = {f"{name}_previous": "" for name in ROTATED}
    files |= {
        file.name: file.read_text().strip()
        for file in paths.SECRETS.iterdir()
        if not file.suffix and file != paths.VAULT_PASSWORD
    }
    journal = paths.SECRETS / "rotation.json"  # left by an unfinished rotation; newer than the files
    return {
        **{
            name.replace("redis_", "redis_node_").replace("secret_key", "app_secret_key"): value
            for name, value in files.items()
        },
        "app_api_tokens": json.loads(TOKEN_LIST.read_text()),
        "drill_token": (paths.TOKENS / "write").read_text().strip(),
        **(json.loads(journal.read_text()) if journal.exists() else {}),
    }
