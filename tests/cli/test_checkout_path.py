"""The checkout works from a path with spaces, quotes and non-ASCII letters."""

import os
import subprocess
import sys
import sysconfig

import pytest

from tests.support import ROOT
from tests.support.programs import succeeded, write_program

#: The header that pip writes when the interpreter's path cannot be used in a shebang.
HEADER = """#!/bin/sh\n'''exec' "{python}" "$0" "$@"\n' '''\n"""


@pytest.fixture
def checkout(tmp_path):
    """A checkout at an unusual path, with its own virtualenv that shares the real checkout's packages."""
    place = tmp_path / "Jürgen's 100% Büro" / "holdfast"
    place.mkdir(parents=True)
    for name in ("ansible.cfg", "app", "bin", "cli", "inventories", "lib", "playbooks", "plugins", "roles"):
        (place / name).symlink_to(ROOT / name)
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", place / ".venv"], check=True)
    [packages] = (place / ".venv/lib").glob("*/site-packages")
    (packages / "same.pth").write_text(sysconfig.get_path("purelib"))
    for name, module in {"ansible-playbook": "ansible.cli.playbook", "ansible-vault": "ansible.cli.vault"}.items():
        program = place / ".venv/bin" / name
        header = HEADER.format(python=place / ".venv/bin/python3")
        write_program(program, f"{header}from {module} import main; raise SystemExit(main())\n")
    return place


@pytest.mark.parametrize("strategy", ["mitogen_linear", pytest.param("linear", marks=pytest.mark.long)])
def test_the_secrets_playbook_runs_from_an_unusual_path(checkout, strategy):
    """secrets.yml runs local modules with the checkout's Python, as preflight's local checks do."""
    home = checkout.parent
    subprocess.run(["cp", "-rL", checkout / "inventories/production", home / "mine"], check=True)
    script = (
        'export ANSIBLE_VAULT_PASSWORD_FILE="$(bin/vault-password)"; '
        "exec .venv/bin/ansible-playbook playbooks/secrets.yml -i ../mine"
    )
    env = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    env |= {"HOME": str(home), "ANSIBLE_STRATEGY": strategy}
    succeeded(subprocess.run(["sh", "-c", script], cwd=checkout, env=env, capture_output=True, text=True, timeout=300))
    assert (home / "mine/group_vars/all/vault.yml").read_text().startswith("$ANSIBLE_VAULT;")
