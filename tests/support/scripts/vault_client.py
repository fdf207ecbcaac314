"""Runs ansible-vault with the preloaded interpreter `vault-python`, which is beside this script.

The password file becomes an option, because a preloaded Ansible does not reread the environment.
"""

import os
import sys

python = f"{os.path.dirname(os.path.realpath(__file__))}/vault-python"
program = f"{os.path.dirname(sys.executable)}/ansible-vault"
password = os.environ.get("ANSIBLE_VAULT_PASSWORD_FILE")
options = ["--vault-password-file", password] if password else []
os.execv(python, [python, program, sys.argv[1], *options, *sys.argv[2:]])
