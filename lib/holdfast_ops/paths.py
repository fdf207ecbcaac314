"""File locations. In a checkout, the lab keeps its files in `.lab` and `.venv`.

A pip installation uses its own virtual environment, and a separate directory for the lab's state.
"""

import os
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
#: True for a pip installation, false for a checkout.
INSTALLED = not (ROOT / "pyproject.toml").exists()
VENV = Path(sys.prefix) if INSTALLED else ROOT / ".venv"
STATE = Path(os.environ.get("HOLDFAST_LAB_STATE", "/var/lib/holdfast-lab")).absolute() if INSTALLED else ROOT / ".lab"
#: Identifies the lab's owner. A pip installation uses the state directory, which survives recreating the virtual
#: environment.
OWNER = STATE if INSTALLED else ROOT
#: The commands to show in messages. A pip installation needs the full path, because sudo resets PATH.
LAB = f"{VENV}/bin/holdfast-deploy lab" if INSTALLED else "bin/lab"
DEPLOY = f"{VENV}/bin/holdfast-deploy" if INSTALLED else "bin/holdfast-deploy"
LOGS = STATE / "log"
SNAPSHOTS = STATE / "snapshots"
#: Ansible's output for `holdfast-deploy run`. It can contain users' keys, so it is kept apart from the run records,
#: which are shared.
RUN_LOGS = Path(os.environ.get("XDG_STATE_HOME") or os.path.expanduser("~/.local/state")).absolute() / "holdfast/log"
SECRETS = STATE / "secrets"
VAULT_PASSWORD = SECRETS / "vault_password"
TOKENS = STATE / "tokens"
PKI = STATE / "pki"
SSH_KEY = STATE / "ssh" / "id_ed25519"
KNOWN_HOSTS = STATE / "ssh" / "known_hosts"
CA_FILE = PKI / "ca.pem"
#: The lab's generated inventory, and its alias.
DEPLOYMENT = STATE / "deployment"
INVENTORY = ROOT / "inventories" / "lab"
HOST_IMAGE = ROOT / "cli/holdfast_cli/lab/host"


def shown(path: Path) -> Path:
    """The path for display: relative to the checkout if it is inside it."""
    return path.relative_to(ROOT) if path.is_relative_to(ROOT) else path
