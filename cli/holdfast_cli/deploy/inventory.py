"""Reads the user's inventory for `holdfast-deploy site`, by having Ansible evaluate playbooks/vars/asked.yml."""

import base64
import contextlib
import json
import os
import re
import subprocess
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from holdfast_ops import paths
from holdfast_ops.environment import ansible
from holdfast_ops.errors import Problem

from .. import ansible_warnings
from ..smoke_test import Client, Edge
from . import given_secrets, host_checks
from .ansible_variables import PLAIN_OUTPUT
from .ssh import Way

if TYPE_CHECKING:
    from holdfast_ops.vault.keys import Key


@dataclass(frozen=True)
class Inventory:
    """The evaluated inventory settings that `site` needs."""

    connections: list[Way]
    edges: list[Edge]
    active_at_first: str
    has_secrets: bool
    vault_file: Path
    logs_directory: Path
    ca_file: Path
    token_file: Path  # the write token that runbooks and drills use
    tokens_directory: Path  # to be handed out to clients
    backup_keys_missing: list[str]  # vault variables
    alert_keys_missing: list[str]
    backup_host_keys_missing: bool
    shape: list[str]
    advice: list[str]
    needs: dict[str, host_checks.Requirements]
    problems: list[host_checks.Row]  # found without contacting any host
    warnings: dict[str, str]  # each with its file and line, unless its text names them

    @property
    def lacks_secrets(self) -> bool:
        return not self.has_secrets or bool(self.backup_keys_missing or self.alert_keys_missing)

    @property
    def client(self) -> Client:
        return Client(self.ca_file, {"read": self.token_file, "write": self.token_file})


def evaluate(
    variable: str,
    files: Sequence[str],
    arguments: Sequence[str],
    environment: dict[str, str],
    keys: Sequence["Key"] = (),
    on_stderr: Callable[[str], None] | None = None,
) -> Any:
    """Evaluate `variable` with `files` from playbooks/vars loaded.

    Return None if Ansible cannot read the inventory in `arguments`.

    `keys` replace the environment's vault passwords, so that nobody is prompted twice.
    """
    variables = [f"-e@{paths.ROOT}/playbooks/vars/{name}.yml" for name in files]
    command = [
        str(ansible("ansible")),
        "operations[0]",
        "--playbook-dir",
        f"{paths.ROOT}/playbooks",
        *variables,
        *arguments,
    ]
    # Base64-encode the value, because Ansible masks any output that equals a password.
    command += ["-m", "ansible.builtin.debug", "-a", "msg={{ " + variable + " | to_json | b64encode }}"]
    # Passwords with surrounding whitespace cannot be piped: Ansible strips a file's content, though not a script's
    # output.
    if keys and all(key.password == key.password.strip() for key in keys):
        replaced = ("ANSIBLE_VAULT_PASSWORD_FILE", "ANSIBLE_VAULT_IDENTITY_LIST", "ANSIBLE_ASK_VAULT_PASS")
        environment = {name: value for name, value in environment.items() if name not in replaced}
    with contextlib.ExitStack() as stack:
        pipes = []
        for key in keys:
            reader, writer = os.pipe()
            stack.callback(os.close, reader)
            with open(writer, "wb") as pipe:
                pipe.write(key.password)
            pipes.append(reader)
            command.append(f"--vault-id={key.vault_id}@/dev/fd/{reader}")
        done = subprocess.run(
            command,
            env=environment | PLAIN_OUTPUT,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            pass_fds=pipes,
        )
    if on_stderr:
        on_stderr(done.stderr)
    if refusal := re.search(r"\[ERROR\]: Vault: (.*?)\. Fix: (.*)", done.stderr):
        raise Problem(f"{refusal[1]}. Nothing was changed", refusal[2])
    answer = re.search(r'^\s*"msg": (".*")$', done.stdout, re.M)
    if "no vault secrets" in done.stdout + done.stderr:  # an encrypted file other than the vault could not be opened
        cause = (
            "the vault password is wrong"
            if "Decryption failed" in done.stdout + done.stderr
            else "there is no vault password"
        )
        fix = (
            "copy this inventory's password to ~/.holdfast-vault-password, "
            "or set ANSIBLE_VAULT_PASSWORD_FILE to its path"
        )
        raise Problem(f"the inventory's vault cannot be opened: {cause}. Nothing was changed", fix)
    return json.loads(base64.b64decode(json.loads(answer[1]))) if done.returncode == 0 and answer else None


def read_inventory(arguments: Sequence[str], environment: dict[str, str]) -> Inventory | None:
    """Evaluate the inventory that the -i and -e options in `arguments` define. None if Ansible cannot read it."""
    stderr: list[str] = []
    fields = evaluate("asked", ["asked", "shape"], arguments, environment, on_stderr=stderr.append)
    if fields is None:
        return None
    ignored = {f"WARNING: {line}": "" for line in fields.pop("ignored")}
    fields["warnings"] = ansible_warnings.in_output("".join(stderr)) | ignored
    fields["problems"] = [
        *host_checks.check_regions(fields.pop("regions")),
        *host_checks.check_addresses(fields.pop("bound")),
    ]
    fields["needs"] = {name: host_checks.Requirements(**one) for name, one in fields["needs"].items()}
    ports = fields.pop("ports")
    edges = [
        Edge(str(edge.get("zone", "")), region, edge["address"], edge.get("host", ""), ports)
        for region, region_edges in fields.pop("edges").items()
        for edge in region_edges
    ]
    for name in ("vault_file", "logs_directory", "ca_file", "token_file", "tokens_directory"):
        fields[name] = Path(fields[name])
    fields["alert_keys_missing"] = given_secrets.missing_for_alerts(
        fields["vault_file"].parents[2], fields.pop("alert_keys")
    )
    return Inventory([Way(**host) for host in fields.pop("hosts")], edges, **fields)
