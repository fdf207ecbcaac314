"""Describes the inventory's checkout, and compares it with the one that was deployed.

The logic is in lib/holdfast_ops/checkout.py.
"""

DOCUMENTATION = """
name: checkout
short_description: Describes an inventory's Git checkout, or says why it is stale
description: Without C(deployed), returns the description that hosts record.
  With it, returns what the checkout lacks, or an empty string.
options:
  _terms: {description: The inventory's directory., required: true}
  deployed: {description: The hosts' records. The newest counts., type: list, elements: dict}
author: Holdfast
"""

import runpy
from pathlib import Path
from typing import Any

from ansible.plugins.lookup import LookupBase

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from holdfast_ops import checkout


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Any = None, **options: Any) -> list[Any]:
        directory = Path(terms[0])
        if "deployed" not in options:
            return [checkout.describe(directory)]
        newest = max(filter(None, options["deployed"]), key=lambda record: record["time"], default=None)
        return [checkout.staleness(directory, newest) if newest else ""]
