"""Fills in the placeholders of a suggested command, so that it can be pasted. Pure: no I/O, no clock."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass, field

from .diagnosis import HERE, HOST_AT, PLAYBOOK

#: The environment variable that holds the fields of Deployment as JSON. On a host, the `holdfast` wrapper sets it from
#: /etc/holdfast/deployment.json.
VARIABLE = "HOLDFAST_DEPLOYMENT"
_PLAYBOOK = re.compile(PLAYBOOK.format(r"(\S+)"))


@dataclass(frozen=True, slots=True)
class Deployment:
    """The values for the placeholders in suggested commands.

    ``command``: the command with which operators run a playbook, with <playbook> in place of its path.
    ``host``: this host's inventory name. ``names``: address -> inventory name, for the hosts with nodes.
    """

    command: str = PLAYBOOK.format("<playbook>")
    host: str = HERE
    names: Mapping[str, str] = field(default_factory=dict)

    @staticmethod
    def load(environ: Mapping[str, str]) -> Deployment:
        """Load the values from HOLDFAST_DEPLOYMENT.

        If it is missing or invalid, suggested commands keep their placeholders, so that the diagnosis is still shown.
        """
        try:
            fields = json.loads(environ.get(VARIABLE, ""))
            return Deployment(str(fields["command"]), str(fields.get("host", HERE)), dict(fields.get("names", {})))
        except (ValueError, KeyError, TypeError):
            return Deployment()

    def complete(self, text: str) -> str:
        for address, name in self.names.items():
            text = text.replace(HOST_AT.format(address), name)
        return _PLAYBOOK.sub(lambda match: self.command.replace("<playbook>", match[1]), text.replace(HERE, self.host))
