"""Stores the secrets and the progress of a rotation.

An action plugin, because only Ansible's own process has a prompted password.

The store is an encrypted vault file or a directory with one file per secret. It is updated before any host, so an
interrupted run resumes with the same values.

Returns:
    stage (str): accept, use or drop; empty when no rotation is under way.
    reached (bool): Whether all hosts have reached it.
    steps (list, for read): The stages to go through for the wanted one.
    wrong (str, for read): Why the requested stage is not allowed, and the fix; otherwise empty.
    given (dict): The variables of all hosts at this stage.
    retired (dict): The old values by variable and the old tokens; to be tried later.
    tokens (dict): The new tokens by client.
"""

import json
import runpy
from pathlib import Path
from typing import Any

import yaml
from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

runpy.run_path(f"{Path(__file__).resolve().parents[3]}/lib/bootstrap.py")

from holdfast_ops.errors import Problem
from holdfast_ops.vault import explain, keys
from holdfast_ops.vault.file import Vault
from holdfast_ops.vault.rotation import STAGES, Directory, StoreResult, VaultStore, act

ARGUMENT_SPEC = {
    "path": {"type": "path", "required": True},  # the vault file, or the directory
    "names": {"type": "dict", "required": True},  # each variable's name in the store (a vault variable or a file name)
    # Read the state, advance to a stage, mark it complete (reached), or delete the old values (over).
    "state": {"choices": ["read", *STAGES, "reached", "over"], "required": True},
    "wanted": {"default": ""},  # for `read`: the requested stage
    # for a new rotation: redis, secret_key, tokens, registry
    "kinds": {"type": "list", "elements": "str", "default": []},
    "tokens_directory": {"type": "path", "required": True},  # where new client tokens are written for distribution
    "password_file": {"type": "path", "default": ""},  # a password file to try in addition to the passwords of the run
}


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> StoreResult:
        _, validated = self.validate_argument_spec(ARGUMENT_SPEC)
        given = json.loads(json.dumps(validated))  # PyYAML cannot write Ansible's tagged strings
        path = Path(given["path"])
        store: VaultStore | Directory
        try:
            if path.is_dir():
                store = Directory(path, given["names"])
            else:
                extra = [keys.from_file(given["password_file"])] if given["password_file"] else []
                store = VaultStore(Vault(path, keys.from_loader(self._loader) + extra), given["names"])
            return act(
                store,
                given["state"],
                given["wanted"],
                given["kinds"],
                Path(given["tokens_directory"]),
                self._task.check_mode,
            )
        except Problem as problem:
            message = explain(problem)
        except yaml.YAMLError:
            message = (
                f"{path} has a YAML tag, such as !unsafe, that a rotation would lose. "
                "Move that variable to another file."
            )
        except (OSError, ValueError, KeyError) as error:
            message = f"Cannot use the secret store {path}: {type(error).__name__}: {error}. Nothing was changed."
        raise AnsibleActionFail(message)
