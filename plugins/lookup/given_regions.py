"""Kept for inventories that call `lookup('given_regions', given_groups.zones.children)` themselves.

The lookup `topology` replaces it.
"""

import runpy
from pathlib import Path
from typing import Any

from ansible.plugins.lookup import LookupBase

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from holdfast_ops.topology import place_nodes


class LookupModule(LookupBase):
    def run(self, terms: list[Any], variables: Any = None, **options: Any) -> list[dict[str, Any]]:
        hosts = {group.removeprefix("region_"): members["hosts"] for group, members in terms[0].items()}
        return [place_nodes(hosts, str(options.get("main") or next(iter(hosts))))]
