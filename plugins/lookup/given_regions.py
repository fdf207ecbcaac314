"""Kept for inventories that call `lookup('given_regions', given_groups.zones.children)` themselves. The lookup `topology` replaces it."""

from typing import Any

from ansible.plugins.loader import lookup_loader
from ansible.plugins.lookup import LookupBase


class LookupModule(LookupBase):
    def run(self, terms: list[Any], variables: Any = None, **options: Any) -> list[dict[str, Any]]:
        hosts = {group.removeprefix("region_"): members["hosts"] for group, members in terms[0].items()}
        return [lookup_loader.get("topology", class_only=True).place_nodes(hosts, str(options.get("main") or next(iter(hosts))))]
