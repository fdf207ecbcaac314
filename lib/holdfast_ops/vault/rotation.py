"""The stages of a secret rotation (accept, use, drop), and the stores that hold its values and progress."""

import datetime
import json
import secrets
import string
from pathlib import Path
from typing import Any, TypedDict

import yaml

from ..files import write_atomically
from . import token_hash
from .file import Vault

STAGES = ["accept", "use", "drop"]
KINDS = {
    "redis": ["redis_node_service_password", "redis_node_operator_password", "redis_node_replica_password"],
    "secret_key": ["app_secret_key"],
    "registry": ["registry_password"],
}
#: Secrets for which hosts accept a second value during a rotation.
OVERLAPPING = KINDS["redis"] + KINDS["secret_key"]
TOKENS = "app_api_tokens"
#: The only API token that the vault stores as a value, not just as a hash. Older vaults lack it.
DRILL_TOKEN = "vault_drill_token"  # noqa: S105 - a variable's name
OLD = ".old"
ROTATION = "rotation"
Store = dict[str, Any]


class Rotation(TypedDict, total=False):
    """A rotation's progress, as stored with the secrets. Empty if none is under way."""

    stage: str
    reached: bool  # all hosts have reached that stage
    since: str
    kinds: list[str]
    new: dict[str, str]  # by variable
    retired: dict[str, str]
    tokens: dict[str, str]  # by client
    retired_tokens: dict[str, str]  # only those whose value was known


class StoreResult(TypedDict, total=False):
    """The result of the action rotation_store, which describes the fields."""

    changed: bool
    stage: str
    reached: bool
    kinds: list[str]
    steps: list[str]
    wrong: str
    given: Store
    retired: dict[str, Any]
    tokens: dict[str, str]


def random_text(length: int = 48) -> str:
    return "".join(secrets.choice(string.ascii_letters + string.digits) for _ in range(length))


def steps(rotation: Rotation, wanted: str) -> tuple[list[str], str]:
    """Returns the stages needed to reach `wanted`, and an error message if it cannot be reached."""
    stage, reached = rotation.get("stage", ""), rotation.get("reached", False)
    at = STAGES.index(stage) if stage else -1
    first, last = at + (1 if reached or not stage else 0), STAGES.index(wanted)
    if wanted == "drop" and first < last:
        return (
            [],
            "There is nothing to drop: the new values are not in use on all hosts yet. Run with -e stage=use first.",
        )
    if first > last:
        following = STAGES[min(first, 2)]
        return (
            [],
            (
                f"Stage {wanted} is already complete: this rotation has reached {stage}. "
                f"Continue with -e stage={following}."
            ),
        )
    return STAGES[first : last + 1], ""


def accept(stored: Store, kinds: list[str], tokens_directory: Path) -> Store:
    """The stage `accept`: generates new values. Hosts accept both, but still use the old ones."""
    variables = [name for kind in kinds if kind != "tokens" for name in KINDS[kind]]
    rotation: Rotation = {
        "stage": "accept",
        "reached": False,
        "since": datetime.datetime.now(datetime.UTC).isoformat(timespec="seconds"),
        "kinds": kinds,
        "new": {name: random_text() for name in variables},
        "retired": {name: stored[name] for name in variables},
        "tokens": {},
        "retired_tokens": {},
    }
    after = stored | {f"{name}_previous": rotation["new"][name] for name in variables if name in OVERLAPPING}
    if "tokens" in kinds:
        listed = []
        for entry in stored[TOKENS]:
            name, token, file = entry["name"], random_text(43), tokens_directory / entry["name"]
            rotation["tokens"][name] = token
            if file.is_file() and token_hash(file.read_text().strip()) == entry["sha256"]:
                rotation["retired_tokens"][name] = file.read_text().strip()
            elif name == drill_client(stored):
                rotation["retired_tokens"][name] = stored[DRILL_TOKEN]
            listed += [entry | {"sha256": token_hash(token)}, entry | {"name": name + OLD}]
        after[TOKENS] = listed
    return after | {ROTATION: rotation}


def use(stored: Store) -> Store:
    """The stage `use`: hosts use the new values, and still accept the old ones."""
    rotation: Rotation = stored[ROTATION]
    after: Store = (
        stored
        | rotation["new"]
        | {f"{name}_previous": old for name, old in rotation["retired"].items() if name in OVERLAPPING}
    )
    if (client := drill_client(stored)) in rotation["tokens"]:
        after[DRILL_TOKEN] = rotation["tokens"][client]
    return after | {ROTATION: rotation | Rotation(stage="use", reached=False)}


def drop(stored: Store) -> Store:
    """The stage `drop`: hosts reject the old values. The store keeps them until that has been verified."""
    rotation: Rotation = stored[ROTATION]
    after = stored | {f"{name}_previous": "" for name in rotation["new"] if name in OVERLAPPING}
    if "tokens" in rotation["kinds"]:
        after[TOKENS] = [entry for entry in stored[TOKENS] if not entry["name"].endswith(OLD)]
    return after | {ROTATION: rotation | Rotation(stage="drop", reached=False)}


def drill_client(stored: Store) -> str:
    """The name of the client whose token the runbooks use; empty if the store does not hold that token."""
    digest = token_hash(stored[DRILL_TOKEN]) if DRILL_TOKEN in stored else None
    return next(
        (str(entry["name"]).removesuffix(OLD) for entry in stored.get(TOKENS, []) if entry["sha256"] == digest), ""
    )


def write(path: Path, text: str) -> None:
    write_atomically(path, text.encode(), 0o600)


class VaultStore:
    """Stores the secrets in an Ansible vault, preserving its other variables."""

    def __init__(self, vault: Vault, names: dict[str, str]) -> None:
        self.vault, self.names = vault, names | {ROTATION: "vault_rotation", DRILL_TOKEN: DRILL_TOKEN}
        self.all: Store = {}
        vault.key()  # if the vault has no usable password, fail in preflight, not at the first write

    def read(self) -> Store:
        self.all = yaml.safe_load(self.vault.normalized()) or {}
        return {variable: self.all[name] for variable, name in self.names.items() if name in self.all}

    def write(self, stored: Store) -> None:
        ours = {self.names[variable]: value for variable, value in stored.items()}
        rest = {name: value for name, value in self.all.items() if name not in self.names.values()}
        self.vault.write(yaml.safe_dump(rest | ours, sort_keys=False))


class Directory:
    """Stores one file per secret, with lists as JSON.

    During a rotation, a journal is written first and overrides the files.
    """

    def __init__(self, path: Path, names: dict[str, str]) -> None:
        self.path, self.names, self.journal = path, names, path / "rotation.json"

    def read(self) -> Store:
        stored: Store = {}
        for variable, name in self.names.items():
            text = (self.path / name).read_text() if (self.path / name).is_file() else ""
            stored[variable] = json.loads(text) if name.endswith(".json") else text.strip()
        return stored | (json.loads(self.journal.read_text()) if self.journal.is_file() else {})

    def write(self, stored: Store) -> None:
        if ROTATION in stored:
            write(self.journal, json.dumps(stored))
        for variable, name in self.names.items():
            write(
                self.path / name, json.dumps(stored[variable], indent=1) if name.endswith(".json") else stored[variable]
            )
        if ROTATION not in stored:
            self.journal.unlink(missing_ok=True)


def act(
    store: VaultStore | Directory, state: str, wanted: str, kinds: list[str], tokens_directory: Path, checking: bool
) -> StoreResult:
    stored = store.read()
    before = stored
    rotation: Rotation = stored.get(ROTATION, {})
    result: StoreResult = {}
    if state == "read":
        result["steps"], result["wrong"] = steps(rotation, wanted)
        if not result["wrong"] and rotation and kinds and sorted(kinds) != sorted(rotation["kinds"]):
            result["wrong"] = (
                f"A rotation of {', '.join(rotation['kinds'])} is in progress. Finish it first, without -e only."
            )
        by_hand = [f"{name}_previous" for name in OVERLAPPING if stored.get(f"{name}_previous") and not rotation]
        if by_hand:
            result["wrong"] = (
                f"A manual rotation is in progress: {', '.join(by_hand)} is set. "
                "Finish it or clear that value, then rerun."
            )
    elif state == "accept":
        stored = stored if rotation else accept(stored, kinds or [*KINDS, "tokens"], tokens_directory)
    elif state == "use":
        stored = use(stored)
        for name, token in {} if checking else rotation["tokens"].items():
            tokens_directory.mkdir(mode=0o700, parents=True, exist_ok=True)
            write(tokens_directory / name, token)
    elif state == "drop":
        stored = drop(stored)
    elif state == "reached":
        stored = stored | {ROTATION: rotation | Rotation(reached=True)}
    else:
        stored = {name: value for name, value in stored.items() if name != ROTATION}
    if stored != before and not checking:
        store.write(stored)
    rotation = stored.get(ROTATION, {})
    # a token may have been revoked during the rotation
    accepted = {entry["sha256"] for entry in stored.get(TOKENS) or []}
    return {
        **result,
        "changed": stored != before,
        "stage": rotation.get("stage", ""),
        "reached": rotation.get("reached", False),
        "kinds": rotation.get("kinds", kinds or [*KINDS, "tokens"]),
        "given": {name: value for name, value in stored.items() if name != ROTATION},
        "retired": rotation.get("retired", {}) | {"tokens": rotation.get("retired_tokens", {})},
        "tokens": {name: token for name, token in rotation.get("tokens", {}).items() if token_hash(token) in accepted},
    }
