"""`holdfast-deploy site`: deploys an inventory and tests the result, in one command.

It prompts once for host keys and passwords, generates missing secrets, and runs playbooks/site.yml. All hosts are
checked before any is changed.
"""

import argparse
import getpass
import json
import os
import shlex
import subprocess
import sys
from collections.abc import Iterator, Sequence
from dataclasses import replace

from holdfast.options import Parser
from holdfast_ops import checkout, paths
from holdfast_ops.errors import Problem

from .. import playbook, smoke_test
from ..progress import Report
from . import ansible_variables, given_secrets, host_checks, host_keys, ssh, ssh_failures
from .inventory import Inventory, read_inventory
from .ssh import Seen

#: If any other ANSIBLE_* variable is set, the user is customizing Ansible and gets plain ansible-playbook with its own
#: output.
SUPPORTED_VARIABLES = {
    "ANSIBLE_VAULT_PASSWORD_FILE",
    "ANSIBLE_INVENTORY",
    "ANSIBLE_CONFIG",
    *playbook.COLLECTIONS,
    *ansible_variables.SEARCH_PATHS,
}
#: ansible-playbook's exit codes for a failed task, an unreachable host and Ctrl-C.
FAILED, UNREACHABLE, INTERRUPTED = 2, 4, 99
#: The smoke test's key. Its prefix is reserved for drills, and is ignored when regions are compared.
KEY = "__drill:site"
NO_ROUTE = """This machine reaches no edge ({addresses}), so it cannot verify the deployment as a client.
That is expected behind a jump host. Otherwise, check each host's public_address and your security groups.
"""
NEXT = """
Try next:
  curl --cacert {ca} -H "Authorization: Bearer $(cat {token})" -X PUT -d hello {edge}/v1/kv/greeting
  {name} health{where}    # check the health of every zone
  {name} verify{where}    # run the production checklist"""


def other_variables() -> list[str]:
    return sorted({name for name in os.environ if name.startswith("ANSIBLE_")} - SUPPORTED_VARIABLES)


def understood(words: Sequence[str]) -> argparse.Namespace | None:
    """Parse the arguments.

    None if other options or ANSIBLE_* variables require running plain ansible-playbook instead.
    """
    parser = Parser(add_help=False, allow_abbrev=False, exit_on_error=False)
    parser.add_argument("--accept-host-keys", action="store_true")
    parser.add_argument("-i", "--inventory", "--inventory-file", action="append", default=[])
    parser.add_argument("-e", "--extra-vars", action="append", default=[])
    try:
        given, others = parser.parse_known_args(words)
    except argparse.ArgumentError:
        return None
    others += other_variables()
    if given.accept_host_keys and others:
        raise Problem(
            f"--accept-host-keys cannot be combined with {others[0]}",
            f"run once without {others[0]}; the keys are saved",
        )
    return None if others else given


def run(given: argparse.Namespace, words: Sequence[str], name: str, environment: dict[str, str]) -> int | None:
    """Deploy, and return the exit code. `name` is the program name to show in messages.

    Returns None if the inventory cannot be read, so that the caller runs Ansible, which reports the reason.
    """
    words = [word for word in words if word != "--accept-host-keys"]
    inventory = read_inventory(words, environment)
    if inventory is None:
        return None
    for warning, origin in inventory.warnings.items():
        print(f"{warning} See {origin}" if origin else warning)
    retry_command = f"{name} {shlex.join(['site', *words])}"
    inventory_options = "".join(f" -i {shlex.quote(each)}" for each in given.inventory)
    report = Report("site", 4 if inventory.lacks_secrets else 3, inventory.logs_directory)
    environment = environment | {"ANSIBLE_NOCOLOR": "1", "PYTHONUNBUFFERED": "1"}
    try:
        password = _check_hosts(report, inventory, given.accept_host_keys, retry_command)
        environment |= _ensure_secrets(report, inventory, words, retry_command, environment)
        print(f"Ansible's output goes to {report.log_path}")
        with report.step("Run playbooks/site.yml") as step:
            arguments = [f"{paths.ROOT}/playbooks/site.yml", *words]
            step.note = playbook.play(
                report, step, arguments, retry_command, password, inventory.warnings, env=environment
            )
        with report.step("Write and read through every zone") as step:
            edge, step.note = _smoke_test(inventory, f"{name} health{inventory_options} shows what is wrong")
    except Problem as problem:
        report.fail(problem)
        return problem.code
    except (KeyboardInterrupt, EOFError):
        print(f"\nInterrupted. To resume, run: {retry_command}")
        return INTERRUPTED
    if (directory := inventory.vault_file.parents[2]) in inventory.ca_file.parents and (
        reminder := checkout.reminder(directory)
    ):
        print(f"\n{reminder}")
    token = inventory.tokens_directory / "write"  # operators delete it after handing it out
    print(
        NEXT.format(
            ca=inventory.ca_file,
            token=token if token.exists() else inventory.token_file,
            edge=edge,
            name=name,
            where=inventory_options,
        )
    )
    return 0


def _check_hosts(report: Report, inventory: Inventory, accept_keys: bool, retry_command: str) -> str:
    """Check that the hosts can be deployed to. Returns the sudo password, or an empty string if none is needed."""
    with report.step("Check the hosts") as step:
        probes = ssh.look(inventory.connections)
        step.note = f"{len(probes)} checked"
    probes = _trust_host_keys(probes, accept_keys)
    password = _check_requirements(inventory, probes, retry_command)
    if not any(host.used for host in probes):
        print("\n".join(["", *inventory.shape, ""]))
    if inventory.advice:
        print("\n".join([*inventory.advice, ""]))
    if not smoke_test.any_reachable(inventory.edges):
        print(NO_ROUTE.format(addresses=", ".join(edge.address for edge in inventory.edges)))
    return password


def _ensure_secrets(
    report: Report, inventory: Inventory, words: Sequence[str], retry_command: str, environment: dict[str, str]
) -> dict[str, str]:
    """Generate any missing secrets and vault password.

    Returns the environment variable that points to the password file.
    """
    password = {name: value for name, value in environment.items() if name == "ANSIBLE_VAULT_PASSWORD_FILE"}
    if inventory.lacks_secrets:
        done = subprocess.run([paths.ROOT / "bin/vault-password"], env=environment, capture_output=True, text=True)
        if done.returncode != 0:
            raise Problem(
                "cannot create the vault password file",
                "fix the error above, then run the same command again",
                done.stderr.strip(),
            )
        password = {"ANSIBLE_VAULT_PASSWORD_FILE": done.stdout.strip()}
    if (
        password
        and "ANSIBLE_VAULT_PASSWORD_FILE" not in os.environ
        and (inventory.vault_file.exists() or inventory.lacks_secrets)
    ):
        print(f"The vault password is in {password['ANSIBLE_VAULT_PASSWORD_FILE']}. Back it up off this machine.")
    if inventory.lacks_secrets:
        given = {
            "HOLDFAST_GIVEN_SECRETS": json.dumps(
                given_secrets.ask(inventory.backup_keys_missing + inventory.alert_keys_missing)
            )
        }
        with report.step("Generate the secrets") as step:
            arguments, env = [f"{paths.ROOT}/playbooks/secrets.yml", *words], environment | password | given
            playbook.play(report, step, arguments, retry_command, warned=inventory.warnings, env=env)
        print(f"Secrets are in {inventory.vault_file}, client tokens in {inventory.tokens_directory}.")
    return password


def _check_requirements(inventory: Inventory, probes: list[Seen], retry_command: str) -> str:
    """Prompt for the sudo password if needed and return it. Raises a Problem that lists every failed check."""
    password = ""
    if need_password := [host for host in probes if host.wants_password]:
        if sys.stdin.isatty():
            password = getpass.getpass(
                f"sudo password for {', '.join(host.connection.name for host in need_password)}: "
            )
            tried = ssh.try_password(need_password, password)
        else:
            fix = "run this in a terminal, or set ansible_become_password in the inventory's vault"
            tried = [replace(host, wrong="sudo requires a password", fix=fix) for host in need_password]
        probes = [host for host in probes if not host.wants_password] + tried
    failed = [host for host in probes if host.wrong]
    running = any(host.used for host in probes)
    unmet = (
        ([] if running else inventory.problems)
        + host_checks.check_hosts(probes, inventory.needs)
        + list(_missing_access(inventory))
    )
    rows = sorted([*unmet, *((host.connection.name, host.wrong, host.fix) for host in failed)])
    if not rows:
        return password
    table = _table([("where", "problem", "fix"), *rows])
    # In a running deployment, an unreachable host must not block changes to the others.
    if running and not unmet and all(host.unreachable for host in failed):
        print(f"Skipping unreachable hosts:\n{table}")
        return password
    code = UNREACHABLE if any(host.unreachable for host in failed) else FAILED
    count = len({row[0] for row in rows} & set(inventory.needs))
    cause = f"{count} of {len(probes)} hosts failed the checks" if count else "the inventory cannot be deployed"
    raise Problem(f"{cause}; no host was changed", f"apply the fixes above, then run {retry_command}", table, code)


def _missing_access(inventory: Inventory) -> Iterator[host_checks.Row]:
    add = "add them with ansible-vault edit" if inventory.vault_file.exists() else "write them as `name: value` into"
    for where, missing in (("backups", inventory.backup_keys_missing), ("alerts", inventory.alert_keys_missing)):
        if missing and not sys.stdin.isatty():
            yield where, f"{', '.join(missing)} not set", f"run this in a terminal, or {add} {inventory.vault_file}"
    if inventory.backup_host_keys_missing:
        fix = "add the contents of its /etc/ssh/ssh_host_ed25519_key.pub to backup_access.host_keys in the inventory"
        yield "backups", "the SFTP server's host key is not known", fix


def _trust_host_keys(probes: list[Seen], accept: bool) -> list[Seen]:
    """Offer to trust unknown host keys, then probe the accepted hosts again."""
    unknown = [host.connection for host in probes if host.wrong == ssh_failures.UNKNOWN]
    if not unknown or not (accept or sys.stdin.isatty()):
        return probes
    found = dict(zip(unknown, host_keys.fetch(unknown), strict=True))
    new = [key for key in found.values() if key]
    if new:
        print("\nThese hosts' SSH keys are not known yet:")
        print(_table([(key.host, *key.fingerprint) for key in new]))
        print("To verify a fingerprint, run on the host: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub")
        where = ", ".join(sorted({str(key.file) for key in new}))
        if not accept and input(f"Trust these keys and add them to {where}? (yes/no) ").strip().lower() not in (
            "y",
            "yes",
        ):
            new = []
        host_keys.save(new)
    accepted = {key.host for key in new}
    reprobed = iter(ssh.look([connection for connection in unknown if connection.name in accepted]))

    def updated(host: Seen) -> Seen:
        if host.connection.name in accepted:
            return next(reprobed)
        if host.connection not in found:
            return host
        by_hand = f"log in once manually, and to the jump host if there is one: ssh {host.connection.address}"
        return replace(
            host, fix="answer yes at the prompt, or add --accept-host-keys" if found[host.connection] else by_hand
        )

    return [updated(host) for host in probes]


def _table(rows: Sequence[tuple[str, ...]]) -> str:
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return "\n".join(
        "  ".join(text.ljust(width) for text, width in zip(row, widths, strict=True)).rstrip() for row in rows
    )


def _smoke_test(inventory: Inventory, fix: str) -> tuple[str, str]:
    """Write and read a key through every edge of the active region.

    Returns an edge's URL and a note for the progress line.
    """
    client = replace(inventory.client, fix=fix)
    active = inventory.active_at_first
    if not inventory.token_file.exists() or not inventory.ca_file.exists():
        note = "skipped: no token"
    elif not smoke_test.any_reachable(inventory.edges):
        note = "skipped: no route"  # not an error: the hosts may be reachable only through a jump host
    else:
        active = smoke_test.active_region(inventory.edges, active, client)
        note = smoke_test.write_and_read([edge for edge in inventory.edges if edge.region == active], KEY, client)
    return next(edge for edge in inventory.edges if edge.region == active).url("cp"), note
