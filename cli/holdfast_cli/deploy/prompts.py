"""The dialogue of `init`. A mistake is asked about again, and never discards earlier answers."""

import contextlib
import importlib
from collections.abc import Callable
from functools import partial
from typing import Any

from holdfast_ops.errors import Problem
from holdfast_ops.inventory import decisions
from holdfast_ops.inventory.decisions import Host

HOSTS = "Host as NAME,ADDRESS,REGION,ZONE (empty line to finish)"
PUBLIC = "Public address of {0.name}, if {0.address} is behind 1:1 NAT (empty for none)"
CORRECT = "  Add a host, enter one again to correct it, or remove one with -NAME."


def ask(question: str, parse: Callable[[str], Any]) -> Any:
    """Prompt until the answer is valid."""
    with contextlib.suppress(ImportError):
        importlib.import_module("readline")  # gives input() line editing and a history
    while True:
        try:
            return parse(input(f"{question}: ").strip())
        except Problem as problem:
            print(f"  {problem.cause}: {problem.fix}")


class HostDialogue:
    """Asks for hosts, typed one by one or pasted as a list, until they form a valid layout."""

    def __init__(self) -> None:
        self._hosts: dict[str, Host] = {}
        self._unasked: set[str] = set()  # hosts that may have a public address
        self._pasted = False

    def run(self) -> list[Host]:
        while True:
            while ask(HOSTS, self._enter):
                if not self._pasted:
                    self._ask_public_addresses()
            while self._unasked:
                self._ask_public_addresses()
            try:
                return decisions.hosts(list(self._hosts.values()))
            except Problem as problem:
                print(f"  {problem.cause}: {problem.fix}")
            for host in self._hosts.values():
                print(f"    {host.name},{host.address},{host.region},{host.zone}".rstrip(","))
            print(CORRECT)

    def _enter(self, line: str) -> bool:
        """Add, replace or remove a host. Returns False for the empty line that ends the list."""
        if line.startswith("-"):
            name = line[1:].strip().lower()
            if not self._hosts.pop(name, None):
                raise Problem(f"there is no host {name!r} to remove", "to add a host, leave out the -")
            self._unasked.discard(name)
        elif line:
            host = decisions.host(line)
            if host.name in self._hosts:
                print(f"  This replaces the earlier {host.name}.")
            self._hosts[host.name] = host
            self._unasked.discard(host.name)
            if host.may_be_behind_nat and not host.public:
                self._unasked.add(host.name)
        return bool(line)

    def _ask_public_addresses(self) -> None:
        for host in [host for host in self._hosts.values() if host.name in self._unasked]:
            ask(PUBLIC.format(host), partial(self._enter_public_address, host))

    def _enter_public_address(self, host: Host, line: str) -> None:
        if decisions.FIELD_SEPARATOR.search(line):  # the next line of a pasted list; ask again when the list has ended
            self._pasted = True
            self._enter(line)
        else:
            self._hosts[host.name] = decisions.with_public_address(host, line)
            self._unasked.discard(host.name)
