"""`holdfast-deploy site`: from an inventory to a service that serves, in one command.

It asks once for what only a person can say, makes the secrets if there are none, and runs playbooks/site.yml. No host is touched before all
can be worked on.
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

from .. import checkout, paths, playbook, smoke_test
from ..progress import Problem, Report
from . import given_secrets, host_checks, host_keys, ssh, ssh_failures
from .inventory import Inventory, read_inventory
from .ssh import Seen

#: Variables with which the work is still ours. Who has set others of Ansible's knows what it is to do, and to say.
OURS = {"ANSIBLE_VAULT_PASSWORD_FILE", "ANSIBLE_INVENTORY", "ANSIBLE_CONFIG"}
#: What ansible-playbook ends with when a task failed, when a host was not reached, and after Ctrl-C.
FAILED, UNREACHED, INTERRUPTED = 2, 4, 99
#: No client's, and not counted where regions are compared.
KEY = "__drill:site"
NO_ROUTE = """This machine reaches no edge ({addresses}), so it cannot verify the deployment as a client.
That is expected behind a jump host. Otherwise, check each host's public_address and your security groups.
"""
NEXT = """
Try next:
  curl --cacert {ca} -H "Authorization: Bearer $(cat {token})" -X PUT -d hello {edge}/v1/kv/greeting
  {name} health{where}    # check the health of every zone
  {name} verify{where}    # run the production checklist"""


def understood(words: Sequence[str]) -> argparse.Namespace | None:
    """The arguments of this command; None where ansible-playbook is to do it all, and to say it in its own way."""
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False, exit_on_error=False)
    parser.add_argument("--accept-host-keys", action="store_true")
    parser.add_argument("-i", "--inventory", "--inventory-file", action="append", default=[])
    parser.add_argument("-e", "--extra-vars", action="append", default=[])
    try:
        given, others = parser.parse_known_args(words)
    except argparse.ArgumentError:
        return None
    others += sorted({name for name in os.environ if name.startswith("ANSIBLE_")} - OURS)
    if given.accept_host_keys and others:
        raise Problem(f"--accept-host-keys cannot be combined with {others[0]}", f"run once without {others[0]}; the keys are saved")
    return None if others else given


def run(given: argparse.Namespace, words: Sequence[str], name: str, environment: dict[str, str]) -> int | None:
    """The exit code; None if the inventory cannot be read, for Ansible says best why. `name` is our command as it is typed here."""
    words = [word for word in words if word != "--accept-host-keys"]
    inventory = read_inventory(words, environment)
    if inventory is None:
        return None
    again = f"{name} {shlex.join(['site', *words])}"
    where = "".join(f" -i {shlex.quote(each)}" for each in given.inventory)
    report = Report("site", 4 if inventory.lacks_secrets else 3, inventory.logs_directory)
    environment = environment | {"ANSIBLE_NOCOLOR": "1", "PYTHONUNBUFFERED": "1"}
    try:
        password = _look(report, inventory, given.accept_host_keys, again)
        environment |= _have_secrets(report, inventory, words, again, environment)
        print(f"Ansible's output goes to {report.log_path}")
        with report.step("Run playbooks/site.yml") as step:
            arguments = [f"{paths.ROOT}/playbooks/site.yml", *words]
            step.note = playbook.play(report, step, arguments, again, env=environment, password=password)
        with report.step("Write and read through every zone") as step:
            edge, step.note = _prove(inventory, f"{name} health{where} shows what is wrong")
    except Problem as problem:
        report.fail(problem)
        return problem.code
    except (KeyboardInterrupt, EOFError):
        print(f"\nInterrupted. To resume, run: {again}")
        return INTERRUPTED
    if (directory := inventory.vault_file.parents[2]) in inventory.ca_file.parents and (reminder := checkout.reminder(directory)):
        print(f"\n{reminder}")
    token = inventory.tokens_directory / "write"  # until it was handed out
    print(NEXT.format(ca=inventory.ca_file, token=token if token.exists() else inventory.token_file, edge=edge, name=name, where=where))
    return 0


def _look(report: Report, inventory: Inventory, accept_keys: bool, again: str) -> str:
    """Have hosts that can be worked on. Returns the password of sudo, empty where none is wanted."""
    with report.step("Check the hosts") as step:
        seen = ssh.look(inventory.ways)
        step.note = f"{len(seen)} checked"
    seen = _with_keys(seen, accept_keys)
    password = _settle(inventory, seen, again)
    if not any(host.used for host in seen):
        print("\n".join(["", *inventory.shape, ""]))
    if inventory.advice:
        print("\n".join([*inventory.advice, ""]))
    if not smoke_test.any_seen_from_here(inventory.edges):
        print(NO_ROUTE.format(addresses=", ".join(edge.address for edge in inventory.edges)))
    return password


def _have_secrets(report: Report, inventory: Inventory, words: Sequence[str], again: str, environment: dict[str, str]) -> dict[str, str]:
    """Make them where none are, with the vault's password. Returns the variable that names its place."""
    password = {name: value for name, value in environment.items() if name == "ANSIBLE_VAULT_PASSWORD_FILE"}
    if inventory.lacks_secrets:
        done = subprocess.run([paths.ROOT / "bin/vault-password"], env=environment, capture_output=True, text=True)
        if done.returncode != 0:
            raise Problem(
                "cannot create the vault password file", "fix the error above, then run the same command again", done.stderr.strip()
            )
        password = {"ANSIBLE_VAULT_PASSWORD_FILE": done.stdout.strip()}
    if password and "ANSIBLE_VAULT_PASSWORD_FILE" not in os.environ and (inventory.vault_file.exists() or inventory.lacks_secrets):
        print(f"The vault password is in {password['ANSIBLE_VAULT_PASSWORD_FILE']}. Back it up off this machine.")
    if inventory.lacks_secrets:
        given = {"HOLDFAST_GIVEN_SECRETS": json.dumps(given_secrets.ask(inventory.backup_keys_missing + inventory.alert_keys_missing))}
        with report.step("Generate the secrets") as step:
            playbook.play(report, step, [f"{paths.ROOT}/playbooks/secrets.yml", *words], again, env=environment | password | given)
        print(f"Secrets are in {inventory.vault_file}, client tokens in {inventory.tokens_directory}.")
    return password


def _settle(inventory: Inventory, seen: list[Seen], again: str) -> str:
    """Ask for what only a person can say, and show all that is missing. Returns the password of sudo, empty where none is wanted."""
    password = ""
    if asking := [host for host in seen if host.wants_password]:
        if sys.stdin.isatty():
            password = getpass.getpass(f"sudo password for {', '.join(host.way.name for host in asking)}: ")
            tried = ssh.try_password(asking, password)
        else:
            cure = "run this in a terminal, or set ansible_become_password in the inventory's vault"
            tried = [replace(host, wrong="sudo requires a password", cure=cure) for host in asking]
        seen = [host for host in seen if not host.wants_password] + tried
    wrong = [host for host in seen if host.wrong]
    running = any(host.used for host in seen)
    unfit = ([] if running else inventory.wrong) + host_checks.of_hosts(seen, inventory.needs) + list(_missing_access(inventory))
    rows = sorted([*unfit, *((host.way.name, host.wrong, host.cure) for host in wrong)])
    if not rows:
        return password
    table = _table([("where", "problem", "fix"), *rows])
    # As ever, a host that is down is no reason to leave the others of a running system as they are.
    if running and not unfit and all(host.away for host in wrong):
        print(f"Skipping unreachable hosts:\n{table}")
        return password
    code = UNREACHED if any(host.away for host in wrong) else FAILED
    count = len({row[0] for row in rows} & set(inventory.needs))
    cause = f"{count} of {len(seen)} hosts failed the checks" if count else "the inventory cannot be deployed"
    raise Problem(f"{cause}; no host was changed", f"apply the fixes above, then run {again}", table, code)


def _missing_access(inventory: Inventory) -> Iterator[host_checks.Row]:
    add = "add them with ansible-vault edit" if inventory.vault_file.exists() else "write them as `name: value` into"
    for where, missing in (("backups", inventory.backup_keys_missing), ("alerts", inventory.alert_keys_missing)):
        if missing and not sys.stdin.isatty():
            yield where, f"{', '.join(missing)} not set", f"run this in a terminal, or {add} {inventory.vault_file}"
    if inventory.backup_host_keys_missing:
        fix = "add the contents of its /etc/ssh/ssh_host_ed25519_key.pub to backup_access.host_keys in the inventory"
        yield "backups", "the SFTP server's host key is not known", fix


def _with_keys(seen: list[Seen], accept: bool) -> list[Seen]:
    """Hosts whose keys are unknown are looked at again, once somebody has said yes to them."""
    unknown = [host.way for host in seen if host.wrong == ssh_failures.UNKNOWN]
    if not unknown or not (accept or sys.stdin.isatty()):
        return seen
    found = dict(zip(unknown, host_keys.fetch(unknown), strict=True))
    new = [key for key in found.values() if key]
    if new:
        print("\nThese hosts' SSH keys are not known yet:")
        print(_table([(key.host, *key.shown) for key in new]))
        print("To verify a fingerprint, run on the host: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub")
        where = ", ".join(sorted({str(key.file) for key in new}))
        if not accept and input(f"Trust these keys and add them to {where}? (yes/no) ").strip().lower() not in ("y", "yes"):
            new = []
        host_keys.keep(new)
    accepted = {key.host for key in new}
    again = iter(ssh.look([way for way in unknown if way.name in accepted]))

    def now(host: Seen) -> Seen:
        if host.way.name in accepted:
            return next(again)
        if host.way not in found:
            return host
        by_hand = f"log in once manually, and to the jump host if there is one: ssh {host.way.address}"
        return replace(host, cure="answer yes at the prompt, or add --accept-host-keys" if found[host.way] else by_hand)

    return [now(host) for host in seen]


def _table(rows: Sequence[tuple[str, ...]]) -> str:
    wide = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return "\n".join("  ".join(text.ljust(width) for text, width in zip(row, wide, strict=True)).rstrip() for row in rows)


def _prove(inventory: Inventory, cure: str) -> tuple[str, str]:
    """One key through every edge of the region that serves. Returns the address of an edge, and a note."""
    client = replace(inventory.client, cure=cure)
    active = inventory.active_at_first
    if not inventory.token_file.exists() or not inventory.ca_file.exists():
        note = "skipped: no token"
    elif not smoke_test.any_seen_from_here(inventory.edges):
        note = "skipped: no route"  # which is not wrong: a jump host may be the only way in
    else:
        active = smoke_test.active_among(inventory.edges, active, client)
        note = smoke_test.through([edge for edge in inventory.edges if edge.region == active], KEY, client)
    return next(edge for edge in inventory.edges if edge.region == active).url("cp"), note
