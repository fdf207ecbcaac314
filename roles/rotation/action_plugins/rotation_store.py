"""Stores the secrets and the progress of a rotation. An action plugin, because only Ansible's own process has a prompted password."""

from __future__ import annotations

import datetime
import hashlib
import json
import secrets
import string
import sys
from pathlib import Path
from typing import Any

import yaml
from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "cli"))

from holdfast_cli.files import write_atomically
from holdfast_cli.progress import Problem
from holdfast_cli.vault import explain, keys
from holdfast_cli.vault.file import Vault

DOCUMENTATION = """
module: rotation_store
short_description: Advance secrets to the next stage of their rotation
description:
  - The store is an encrypted vault file or a directory with one file per secret. It is updated before any host, so an
    interrupted run resumes with the same values.
options:
  path: {type: path, required: true, description: The vault file, or the directory.}
  names: {type: dict, required: true, description: Each variable's name in the store (a vault variable or a file name).}
  state:
    type: str
    choices: [read, accept, use, drop, reached, over]
    required: true
    description: Read the state, advance to a stage, mark it complete (reached), or delete the old values (over).
  wanted: {type: str, default: "", description: "For C(read): the requested stage."}
  kinds: {type: list, elements: str, default: [], description: "For a new rotation: redis, secret_key, tokens, registry."}
  tokens_directory: {type: path, required: true, description: Where new client tokens are written for distribution.}
  password_file: {type: path, default: "", description: A password file to try in addition to the passwords of the run.}
author: Holdfast
"""
EXAMPLES = "- rotation_store: {path: vault.yml, state: read, names: {registry_password: vault_registry_password}, tokens_directory: tokens}"
RETURN = """
stage: {type: str, returned: always, description: "accept, use or drop; empty when no rotation is under way."}
reached: {type: bool, returned: always, description: Whether all hosts have reached it.}
steps: {type: list, returned: read, description: The stages to go through for the wanted one.}
wrong: {type: str, returned: read, description: "Why the requested stage is not allowed, and the fix; otherwise empty."}
given: {type: dict, returned: always, description: The variables of all hosts at this stage.}
retired: {type: dict, returned: always, description: The old values by variable and the old tokens; to be tried later.}
tokens: {type: dict, returned: always, description: The new tokens by client.}
"""

STAGES = ["accept", "use", "drop"]
KINDS = {
    "redis": ["redis_node_service_password", "redis_node_operator_password", "redis_node_replica_password"],
    "secret_key": ["app_secret_key"],
    "registry": ["registry_password"],
}
#: What hosts accept beside the one in use.
OVERLAPPING = KINDS["redis"] + KINDS["secret_key"]
TOKENS = "app_api_tokens"
#: The one token that a vault holds in the clear. Older vaults lack it.
DRILL_TOKEN = "vault_drill_token"  # noqa: S105 - a variable's name
OLD = ".old"
ROTATION = "rotation"
Store = dict[str, Any]


def random_text(length: int = 48) -> str:
    return "".join(secrets.choice(string.ascii_letters + string.digits) for _ in range(length))


def steps(rotation: Store, wanted: str) -> tuple[list[str], str]:
    """The stages that lead from where the rotation stands to the wanted one; or why there is no such way."""
    stage, reached = rotation.get("stage", ""), rotation.get("reached", False)
    at = STAGES.index(stage) if stage else -1
    first, last = at + (1 if reached or not stage else 0), STAGES.index(wanted)
    if wanted == "drop" and first < last:
        return [], "There is nothing to drop: the new values are not in use on all hosts yet. Run with -e stage=use first."
    if first > last:
        following = STAGES[min(first, 2)]
        return [], f"Stage {wanted} is already complete: this rotation has reached {stage}. Continue with -e stage={following}."
    return STAGES[first : last + 1], ""


def accept(held: Store, kinds: list[str], tokens_directory: Path) -> Store:
    """Everything is accepted in its old and its new form; nothing new is used."""
    variables = [name for kind in kinds if kind != "tokens" for name in KINDS[kind]]
    rotation: Store = {
        "stage": "accept",
        "reached": False,
        "since": datetime.datetime.now(datetime.UTC).isoformat(timespec="seconds"),
        "kinds": kinds,
        "new": {name: random_text() for name in variables},
        "retired": {name: held[name] for name in variables},
        "tokens": {},
        "retired_tokens": {},
    }
    after = held | {f"{name}_previous": rotation["new"][name] for name in variables if name in OVERLAPPING}
    if "tokens" in kinds:
        listed = []
        for entry in held[TOKENS]:
            name, token, file = entry["name"], random_text(43), tokens_directory / entry["name"]
            rotation["tokens"][name] = token
            if file.is_file() and sha256(file.read_text().strip()) == entry["sha256"]:
                rotation["retired_tokens"][name] = file.read_text().strip()
            elif name == drill_client(held):
                rotation["retired_tokens"][name] = held[DRILL_TOKEN]
            listed += [entry | {"sha256": sha256(token)}, entry | {"name": name + OLD}]
        after[TOKENS] = listed
    return after | {ROTATION: rotation}


def use(held: Store) -> Store:
    """The new values are used, the old ones still accepted."""
    rotation = held[ROTATION]
    after: Store = held | rotation["new"] | {f"{name}_previous": old for name, old in rotation["retired"].items() if name in OVERLAPPING}
    if (client := drill_client(held)) in rotation["tokens"]:
        after[DRILL_TOKEN] = rotation["tokens"][client]
    return after | {ROTATION: rotation | {"stage": "use", "reached": False}}


def drop(held: Store) -> Store:
    """The old values are not accepted any more. They stay in the store until it was seen that they are refused."""
    rotation = held[ROTATION]
    after = held | {f"{name}_previous": "" for name in rotation["new"] if name in OVERLAPPING}
    if "tokens" in rotation["kinds"]:
        after[TOKENS] = [entry for entry in held[TOKENS] if not entry["name"].endswith(OLD)]
    return after | {ROTATION: rotation | {"stage": "drop", "reached": False}}


def drill_client(held: Store) -> str:
    """The name of the client whose token the runbooks use; empty if the store does not hold that token."""
    digest = sha256(held[DRILL_TOKEN]) if DRILL_TOKEN in held else None
    return next((str(entry["name"]).removesuffix(OLD) for entry in held.get(TOKENS, []) if entry["sha256"] == digest), "")


def sha256(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def write(path: Path, text: str) -> None:
    write_atomically(path, text.encode(), 0o600)


class VaultStore:
    """The vault's other variables are kept."""

    def __init__(self, vault: Vault, names: dict[str, str]) -> None:
        self.vault, self.names = vault, names | {ROTATION: "vault_rotation", DRILL_TOKEN: DRILL_TOKEN}
        self.all: Store = {}
        vault.key()  # refuse in preflight, not at the first write

    def read(self) -> Store:
        self.all = yaml.safe_load(self.vault.normalized()) or {}
        return {variable: self.all[name] for variable, name in self.names.items() if name in self.all}

    def write(self, held: Store) -> None:
        ours = {self.names[variable]: value for variable, value in held.items()}
        rest = {name: value for name, value in self.all.items() if name not in self.names.values()}
        self.vault.write(yaml.safe_dump(rest | ours, sort_keys=False))


class Directory:
    """A file for each secret; lists as JSON. What is under way counts before the files, which are written after it."""

    def __init__(self, path: Path, names: dict[str, str]) -> None:
        self.path, self.names, self.journal = path, names, path / "rotation.json"

    def read(self) -> Store:
        held: Store = {}
        for variable, name in self.names.items():
            text = (self.path / name).read_text() if (self.path / name).is_file() else ""
            held[variable] = json.loads(text) if name.endswith(".json") else text.strip()
        return held | (json.loads(self.journal.read_text()) if self.journal.is_file() else {})

    def write(self, held: Store) -> None:
        if ROTATION in held:
            write(self.journal, json.dumps(held))
        for variable, name in self.names.items():
            write(self.path / name, json.dumps(held[variable], indent=1) if name.endswith(".json") else held[variable])
        if ROTATION not in held:
            self.journal.unlink(missing_ok=True)


def act(store: VaultStore | Directory, state: str, wanted: str, kinds: list[str], tokens_directory: Path, checking: bool) -> dict[str, Any]:
    held = store.read()
    before, rotation = held, held.get(ROTATION, {})
    result: dict[str, Any] = {}
    if state == "read":
        result["steps"], result["wrong"] = steps(rotation, wanted)
        if not result["wrong"] and rotation and kinds and sorted(kinds) != sorted(rotation["kinds"]):
            result["wrong"] = f"A rotation of {', '.join(rotation['kinds'])} is in progress. Finish it first, without -e only."
        by_hand = [f"{name}_previous" for name in OVERLAPPING if held.get(f"{name}_previous") and not rotation]
        if by_hand:
            result["wrong"] = f"A manual rotation is in progress: {', '.join(by_hand)} is set. Finish it or clear that value, then rerun."
    elif state == "accept":
        held = held if rotation else accept(held, kinds or [*KINDS, "tokens"], tokens_directory)
    elif state == "use":
        held = use(held)
        for name, token in {} if checking else held[ROTATION]["tokens"].items():
            tokens_directory.mkdir(mode=0o700, parents=True, exist_ok=True)
            write(tokens_directory / name, token)
    elif state == "drop":
        held = drop(held)
    elif state == "reached":
        held = held | {ROTATION: rotation | {"reached": True}}
    else:
        held = {name: value for name, value in held.items() if name != ROTATION}
    if held != before and not checking:
        store.write(held)
    rotation = held.get(ROTATION, {})
    accepted = {entry["sha256"] for entry in held.get(TOKENS) or []}  # a token may have been revoked during the rotation
    return result | {
        "changed": held != before,
        "stage": rotation.get("stage", ""),
        "reached": rotation.get("reached", False),
        "kinds": rotation.get("kinds", kinds or [*KINDS, "tokens"]),
        "given": {name: value for name, value in held.items() if name != ROTATION},
        "retired": rotation.get("retired", {}) | {"tokens": rotation.get("retired_tokens", {})},
        "tokens": {name: token for name, token in rotation.get("tokens", {}).items() if sha256(token) in accepted},
    }


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        _, validated = self.validate_argument_spec(
            {
                "path": {"type": "path", "required": True},
                "names": {"type": "dict", "required": True},
                "state": {"choices": ["read", *STAGES, "reached", "over"], "required": True},
                "wanted": {"default": ""},
                "kinds": {"type": "list", "elements": "str", "default": []},
                "tokens_directory": {"type": "path", "required": True},
                "password_file": {"type": "path", "default": ""},
            }
        )
        given = json.loads(json.dumps(validated))  # PyYAML cannot write Ansible's tagged strings
        path = Path(given["path"])
        store: VaultStore | Directory
        try:
            if path.is_dir():
                store = Directory(path, given["names"])
            else:
                extra = [keys.from_file(given["password_file"])] if given["password_file"] else []
                store = VaultStore(Vault(path, keys.from_loader(self._loader) + extra), given["names"])
            return act(store, given["state"], given["wanted"], given["kinds"], Path(given["tokens_directory"]), self._task.check_mode)
        except Problem as problem:
            message = explain(problem)
        except yaml.YAMLError:
            message = f"{path} has a YAML tag, such as !unsafe, that a rotation would lose. Move that variable to another file."
        except (OSError, ValueError, KeyError) as error:
            message = f"Cannot use the secret store {path}: {type(error).__name__}: {error}. Nothing was changed."
        raise AnsibleActionFail(message)
