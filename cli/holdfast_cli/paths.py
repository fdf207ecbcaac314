"""Where things are. Everything the lab creates on this machine lives in `.lab` and `.venv` of this checkout.

Where Holdfast was installed with pip the environment is the one that holds it, and the lab's state has a folder of its own.
"""

import os
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
#: By pip, and no checkout.
INSTALLED = not (ROOT / "pyproject.toml").exists()
VENV = Path(sys.prefix) if INSTALLED else ROOT / ".venv"
STATE = Path(os.environ.get("HOLDFAST_LAB_STATE", "/var/lib/holdfast-lab")).absolute() if INSTALLED else ROOT / ".lab"
#: What a lab belongs to. An environment may be made anew, and the lab is still its own.
OWNER = STATE if INSTALLED else ROOT
#: The lab's command as people type it: whole where installed, as sudo has a PATH of its own.
LAB = f"{VENV}/bin/holdfast-deploy lab" if INSTALLED else "bin/lab"
DEPLOY = f"{VENV}/bin/holdfast-deploy" if INSTALLED else "bin/holdfast-deploy"
LOGS = STATE / "log"
SNAPSHOTS = STATE / "snapshots"
#: Ansible's output under `holdfast-deploy run`. Not beside the records, which get passed around: it can contain users' keys.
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


def shown(place: Path) -> Path:
    """A place as people at the top of the checkout type it."""
    return place.relative_to(ROOT) if place.is_relative_to(ROOT) else place
