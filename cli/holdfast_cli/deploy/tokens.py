"""`holdfast-deploy token`: add, list and revoke client tokens in an inventory.

No host is contacted; `tokens` deploys the change.

Runs in Holdfast's Python environment with app/src on its path, so that the service's own code validates the tokens.
"""

import argparse
import contextlib
import fcntl
import json
import os
import re
import secrets
import shlex
import sys
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml
from holdfast.errors import SettingsError
from holdfast.options import Parser
from holdfast.settings import ROLES, parse_tokens
from holdfast_ops import paths
from holdfast_ops.errors import Problem
from holdfast_ops.files import write_atomically
from holdfast_ops.vault import keys, leftovers, revocations, token_hash
from holdfast_ops.vault.file import Vault

from ..progress import answered
from . import vault_options, yaml_list
from .inventory import evaluate

Entry = dict[str, Any]
#: runbooks/rotate_secrets.yml keeps a client's previous token under its name with this suffix.
OLD = ".old"
#: Valid prefixes that were probably meant as something else.
DOUBTFUL_PREFIXES = [
    (
        r"^\w+://|^/|^v1/(kv|tfstate)/",
        "A prefix is the start of a key, which follows /v1/kv/ or /v1/tfstate/ in a URL.",
    ),
    (r"[,;|\s]", "For several prefixes, repeat --prefix."),
    (r"""^[\^"'\[]|[*?]|%[0-9A-Fa-f]{2}""", "Write it without patterns, quotes and URL encoding."),
]


@dataclass(frozen=True)
class Tokens:
    """An inventory's client tokens, and where they are stored.

    `entries` are the tokens that would be deployed. `store` is a vault with the variable `name`, or a directory with a
    JSON file of that name.
    """

    entries: list[Entry]
    store: Path
    name: str
    runbooks_token: str
    inventory: Path
    reinstated: list[str]
    passwords: list[keys.Key]

    @property
    def file(self) -> Path:
        return (self.store / self.name if self.store.is_dir() else self.store).resolve()

    def is_for_runbooks(self, entry: Entry) -> bool:
        return bool(entry["sha256"] == token_hash(self.runbooks_token))


def main(command: str, arguments: Sequence[str]) -> int:
    """Run `token`.

    `command` is the program name to show in messages. Standard output gets only the new token or the list.
    """
    given, output = _parser(command).parse_args(arguments), sys.stdout
    options = ["-i", given.inventory]
    deploy = f"{command} tokens {shlex.join(options + vault_options.as_arguments(given))}"

    def run() -> int:
        tokens = _read(
            options, command, keys.from_options(given.vault_id, given.vault_password_file, given.ask_vault_pass)
        )
        _warn_of_returned(tokens, given)
        if given.action == "list":
            print(_listing(tokens), file=output)
        elif given.action == "add":
            print(_add(tokens, given, options, command), file=output)
            print(f"Added {given.name} to {tokens.file}. Only its hash is stored, so hand the token to its client now.")
            print(f"It works once you have run: {deploy}")
        else:
            _revoke(tokens, given.name, options, command)
            print(f"Removed {given.name} from {tokens.file}.\nThe hosts STILL ACCEPT it until you have run: {deploy}")
        return 0

    with contextlib.redirect_stdout(sys.stderr), _locked(Path(given.inventory)):
        return answered(run)


def _parser(command: str) -> argparse.ArgumentParser:
    parser = Parser(
        f"{command} token", description="Add, list and revoke client tokens. The tokens playbook deploys the change."
    )
    actions = parser.add_subparsers(dest="action", required=True)
    add = actions.add_parser("add", help="create a token and print it, once")
    actions.add_parser("list", help="show each token's name, role, rate limit and prefixes")
    revoke = actions.add_parser("revoke", help="remove a token")
    for each in (add, revoke):
        each.add_argument("name", help="the client's name, as the audit log shows it")
    for each in actions.choices.values():
        each.add_argument("-i", "--inventory", required=True)
        vault_options.add_to(each)
    add.add_argument("--role", required=True, choices=ROLES, help="write includes read, and admin includes both")
    add.add_argument(
        "--prefix", action="append", help="allow only keys that start with this; may be repeated. Default: all keys"
    )
    add.add_argument(
        "--rate-limit",
        help="such as '10000 per minute' or unlimited. Default: app_token_rate_limits, else app_rate_limits",
    )
    return parser


def _read(options: list[str], command: str, passwords: list[keys.Key]) -> Tokens:
    found = evaluate("tokens_found", ["tokens"], options, dict(os.environ), passwords)
    if found is None:
        raise Problem("the inventory cannot be read", f"{command} preflight {shlex.join(options)} shows why")
    if not found["entries"]:
        raise Problem(
            "the inventory has no tokens yet", f"generate the first ones with {command} site {shlex.join(options)}"
        )
    inventory = Path(found["inventory"])
    if inventory.resolve() == paths.DEPLOYMENT.resolve():
        passwords = [*passwords, keys.from_file(str(paths.VAULT_PASSWORD))]
    leftovers.check_copies(inventory, passwords)
    tokens = Tokens(**found | {"store": Path(found["store"]), "inventory": inventory, "passwords": passwords})
    try:
        parse_tokens(json.dumps(tokens.entries))
    except SettingsError as error:
        raise Problem(
            f"the inventory's tokens are invalid: {error}", f"correct {tokens.name}: ansible-vault edit {tokens.file}"
        ) from None
    return tokens


def _warn_of_returned(tokens: Tokens, given: argparse.Namespace) -> None:
    """Warn about revoked tokens that have reappeared.

    This is not an error, because these commands are how the vault is repaired.
    """
    entries = [
        entry
        for entry in tokens.entries
        if given.action != "revoke" or entry["name"] not in (given.name, given.name + OLD)
    ]
    revoked = revocations.from_history(tokens.store, tokens.name, tokens.passwords)
    try:
        revocations.check(entries, revoked, tokens.reinstated, given.inventory)
    except Problem as problem:
        print(f"WARNING: {problem.cause}. site refuses to deploy them.\nFix: {problem.fix}")


def _listing(tokens: Tokens) -> str:
    rows = [("NAME", "ROLE", "RATE LIMIT", "PREFIXES")]
    for entry in tokens.entries:
        prefixes = shlex.join(entry.get("prefixes") or []) or "(all keys)"
        note = "  used by runbooks" * tokens.is_for_runbooks(entry)
        rows.append((entry["name"], entry["role"], entry.get("rate_limit") or "default", prefixes + note))
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return "\n".join("  ".join(map(str.ljust, row, widths)).rstrip() for row in rows)


def _add(tokens: Tokens, given: argparse.Namespace, options: list[str], command: str) -> str:
    if any(entry["name"] == given.name for entry in tokens.entries):
        raise Problem(
            f"there is already a token named {given.name}", "choose another name, or revoke that token first", code=2
        )
    if given.name.endswith(OLD):
        raise Problem(f"rotate_secrets deletes tokens whose names end in {OLD}", "choose another name", code=2)
    for prefix in given.prefix or []:
        if re.search(r"\{[{%#]", prefix):
            raise Problem(
                f"Ansible would read the prefix {prefix} as a template", "choose a prefix without {{, {% and {#", code=2
            )
        if prefix.endswith("*"):
            raise Problem(
                f"the prefix {prefix} is not a pattern, and would allow only keys with that *",
                "leave out the *",
                code=2,
            )
        if doubt := next((text for pattern, text in DOUBTFUL_PREFIXES if re.search(pattern, prefix)), ""):
            print(f"WARNING: the prefix {prefix!r} is taken literally. To change it, revoke the token. {doubt}")
    token = secrets.token_hex(32)
    entry = {
        "name": given.name,
        "role": given.role,
        "sha256": token_hash(token),
        "prefixes": given.prefix,
        "rate_limit": given.rate_limit,
    }
    # older images refuse an unknown field
    entry = {field: value for field, value in entry.items() if value is not None}
    try:
        parse_tokens(json.dumps([entry]))
    except SettingsError as error:
        cause = str(error).replace("secret api_tokens, entry 1", "the token")
        raise Problem(cause, f"correct the arguments; see {command} token add --help", code=2) from None
    _change(tokens, [], [entry], options, command)
    return token


def _revoke(tokens: Tokens, name: str, options: list[str], command: str) -> None:
    removed = {number: entry for number, entry in enumerate(tokens.entries) if entry["name"] in (name, name + OLD)}
    if not removed:
        raise Problem(
            f"there is no token named {name}", f"{command} token list {shlex.join(options)} shows the names", code=2
        )
    if any(map(tokens.is_for_runbooks, removed.values())):
        rotate = (
            f"{command} run rotate_secrets {shlex.join(options)} -e only=tokens -e stage=use -e 'reason=\"replace a "
            "token\"'"
        )
        raise Problem(f"runbooks test the service with the token {name}", f"replace it instead: {rotate}", code=2)
    roles_left = {entry["role"] for number, entry in enumerate(tokens.entries) if number not in removed}
    for role in {entry["role"] for entry in removed.values()} - roles_left:
        fix = f"first add its successor: {command} token add NAME --role {role} {shlex.join(options)}"
        raise Problem(f"{name} is the only token with the role {role}, and each role needs one", fix, code=2)
    _change(tokens, removed, [], options, command)


def _change(tokens: Tokens, removed: Collection[int], added: list[Entry], options: list[str], command: str) -> None:
    """Edit the store, and roll the edit back unless the inventory then evaluates to exactly the expected tokens."""
    wanted = [entry for number, entry in enumerate(tokens.entries) if number not in removed] + added
    not_there = Problem(
        f"the tokens in use are not the plain list {tokens.name} in {tokens.store}. Nothing was changed",
        "move the list there, and remove app_api_tokens from the inventory if it overrides the list",
    )
    try:
        before, mode = tokens.file.read_bytes(), tokens.file.stat().st_mode & 0o777
        if tokens.store.is_dir():
            write_atomically(tokens.file, _edited_directory(tokens, wanted).encode(), mode)
        else:
            vault = Vault(tokens.file, tokens.passwords)
            if (after := yaml_list.edited(vault.text, tokens.name, removed, added)) is None:
                raise not_there
            vault.write(after, keep_plain=True)
        try:
            if (evaluate("tokens_found", ["tokens"], options, dict(os.environ), tokens.passwords) or {}).get(
                "entries"
            ) != wanted:
                raise not_there
        except BaseException:
            write_atomically(tokens.file, before, mode)
            raise
    except (FileNotFoundError, IndexError, yaml.YAMLError):
        raise not_there from None
    except OSError as error:
        raise Problem(
            f"cannot update {tokens.file}: {error.strerror}", "fix that, then run the command again"
        ) from None


def _edited_directory(tokens: Tokens, wanted: list[Entry]) -> str:
    # the rotation's next stage would overwrite our edit from rotation.json
    if (tokens.store / "rotation.json").exists():
        raise Problem(
            "a rotation of secrets is in progress. Nothing was changed", "finish it with rotate_secrets -e stage=drop"
        )
    return json.dumps(wanted, indent=1)


@contextlib.contextmanager
def _locked(inventory: Path) -> Iterator[None]:
    """Lock the inventory directory, because concurrent commands would overwrite each other's changes."""
    descriptor = os.open(next(filter(os.path.isdir, [inventory, *inventory.absolute().parents])), os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)
