"""Variables that nothing reads, that reach no host that would use them, or that another definition overrides."""

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ansible import constants

from ..runbook import extra_vars
from ..topology import SSH_ALIASES
from .catalog import Catalog, references
from .finding import TYPO, Finding, nearest
from .written import Definition, Written, is_own_group

#: Ansible's plugins can define any variable that starts with ansible_, so only typos of these are reported.
CONNECTION = [
    f"ansible_{name}"
    for name in "host user port become become_password private_key_file ssh_private_key_file ssh_common_args".split()
]
#: Settings that are useless unless they reach a host of this group.
SCOPES = {
    "zones": re.compile(r"(app|edge|redis_node)_(?!.*password)|(served|client)_networks"),
    "operations": re.compile(r"backup_server_(keep|check|drill)_"),
    "monitors": re.compile(r"monitoring_(receivers|heartbeat_url)"),
    "name_servers": re.compile(r"dns_failover_"),
}
#: Runbook arguments that a playbook would ignore, with the option that has the intended effect.
OPTIONS = {"host": "--limit", "limit": "--limit", "only": "--tags", "check": "--check", "dry_run": "--check"}
#: Marks the configuration of an inventory plugin.
PLUGIN = re.compile(r"^plugin:", re.M)


def check(written: Written, runbook: bool) -> Iterator[Finding]:
    catalog = written.catalog
    referenced = _referenced([[one.value for one in written.definitions], written.extra_vars])
    for text in written.source_texts.values():
        if PLUGIN.search(text):  # its keyed_groups, groups and compose are expressions without braces
            referenced.update(re.findall(r"\w++(?!:)", text))
    for one in written.definitions:
        if one.hosts and not one.hosts & written.hosts:
            continue
        if one.name in catalog.settings:
            if reason := _unreached(one, written) or _bypassed(one, written, referenced):
                yield Finding(one.name, f"{one.name} in {one.place} has no effect: {reason}.")
        elif one.name in SSH_ALIASES:
            yield from _beaten_by_alias(one, written)
        elif one.name not in referenced and (one.file or nearest(one.name, catalog.settings, TYPO)):
            found = _unknown(one.name, one.value, f"in {one.place}", catalog)
            yield from (finding for finding in found if _is_meant_for_holdfast(one, finding, written))

    arguments = {*extra_vars.TEXT, *extra_vars.PLAIN} if runbook else set()
    for name, value in written.extra_vars.items():
        if name == "_raw_params":
            yield Finding(name, "Part of an -e option is ignored. Write -e NAME=VALUE or -e @FILE, and quote spaces.")
        elif name in OPTIONS and not runbook:
            yield Finding(name, f"-e {name} does not restrict a playbook. Use {OPTIONS[name]}.")
        elif name not in referenced and name not in arguments:
            yield from _unknown(name, value, "in -e", catalog)


def _is_meant_for_holdfast(one: Definition, finding: Finding, written: Written) -> bool:
    """In a shared inventory, an unknown variable is another program's unless its name or its place says otherwise."""
    if not written.is_shared or one.name.startswith(("ansible_", "holdfast_")):
        return True
    if is_own_group(one.owner.removeprefix("group ")) or nearest(finding.name, written.catalog.settings, TYPO):
        return True
    return bool(finding.message and one.file and written.settings_in(one.file))


def _beaten_by_alias(one: Definition, written: Written) -> Iterator[Finding]:
    """Ansible prefers the alias wherever it is set, so even one for `all` beats a host's own value."""
    alias = SSH_ALIASES[one.name]
    for host in sorted(one.hosts & written.hosts):
        winner = _in_force(alias, host, written)
        overrides = winner and winner.rank <= one.rank and str(winner.value) != str(one.value)
        if winner and overrides and _in_force(one.name, host, written) is one:
            yield Finding(
                one.name,
                f"{one.name} in {one.place} has no effect: {alias} in {winner.place} overrides it. "
                f"Set {alias} for Holdfast's hosts too.",
            )


def _in_force(name: str, host: str, written: Written) -> Definition | None:
    rivals = (other for other in reversed(written.definitions) if other.name == name and host in other.hosts)
    return max(rivals, key=lambda other: other.rank, default=None)


def _referenced(value: Any) -> set[str]:
    """The names in a value's templates. Values encrypted with !vault are not strings, and stay encrypted."""
    if isinstance(value, Mapping):
        value = list(value.values())
    if isinstance(value, list):
        return set().union(*map(_referenced, value))
    return references(value) if isinstance(value, str) else set()


def _unknown(name: str, value: Any, place: str, catalog: Catalog) -> Iterator[Finding]:
    if joined := re.match(r"(\w+)[:= ]", name):  # the rest is a value, which may be a secret
        yield Finding(joined[1], f"{joined[1]} {place} is ignored. Put a colon and a space after its name.")
        return
    if name.startswith("ansible_"):
        if (meant := nearest(name, CONNECTION, TYPO)) not in ("", name):
            yield Finding(name, f"{name} {place} is ignored. Did you mean {meant}?")
        return
    if name.startswith(("_", "mitogen_")) or catalog.knows(name):
        return
    keys = [str(key) for key in value] if isinstance(value, Mapping) else []
    nested = [one for key in keys for one in (key, f"{name}_{key}") if "_" in one and one in catalog.settings]
    if nested:
        yield Finding(name, f"The settings under {name} {place} are ignored. Set {', '.join(nested)} without nesting.")
    elif meant := catalog.intended(name):
        yield Finding(name, f"{name} {place} is not a Holdfast setting. Did you mean {meant}?")
    else:
        yield Finding(name)


def _unreached(one: Definition, written: Written) -> str:
    """Why no host that uses the setting gets this value; empty if one does."""
    if not one.hosts:
        return "that group has no hosts. Set it for a group with Holdfast's hosts"
    scope = next((group for group, names in SCOPES.items() if names.match(one.name)), "")
    hosts = one.hosts & (written.members(scope) or written.hosts)
    if not hosts:
        return f"it is for the group {scope}. Set it there, or for all"
    if isinstance(one.value, Mapping) and constants.DEFAULT_HASH_BEHAVIOUR == "merge":
        return ""
    winners = [_in_force(one.name, host, written) or one for host in sorted(hosts)]
    if written.is_shared and any(_in_force(one.name, host, written) is one for host in one.hosts - written.hosts):
        return ""  # it still reaches other programs' hosts
    if one.name == "foreign_names" or any(winner is one or winner.value == one.value for winner in winners):
        return ""
    return f"{winners[0].place} overrides it. Keep one of them"


def _bypassed(one: Definition, written: Written, referenced: set[str]) -> str:
    """Why the setting is unused although it arrives: the inventory replaces every default that is derived from it."""
    hosts = one.hosts & written.members("zones") or one.hosts

    def is_replaced(name: str) -> bool:
        return hosts <= {host for other in written.definitions if other.name == name for host in other.hosts}

    def replacements(name: str, path: tuple[str, ...]) -> set[str]:
        """The inventory's variables that cut `name` off from the roles; empty if it gets through."""
        found: set[str] = set()
        for derived in written.catalog.derived_from(name):
            if derived in path:
                continue
            if not (cut := {derived} if is_replaced(derived) else replacements(derived, (*path, name))):
                return set()
            found |= cut
        return found if found and name not in referenced and not written.catalog.is_read_directly(name) else set()

    names = " and ".join(sorted(replacements(one.name, ())))
    return names and f"it only feeds the default of {names}, which the inventory sets. Keep one of them"
