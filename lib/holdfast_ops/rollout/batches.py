"""The order in which a rollback visits the zones."""

import collections
from collections.abc import Sequence


def rollback_batches(hosts: Sequence[str], regions: Sequence[str]) -> list[list[str]]:
    """One host of each region, then two of each at a time. `regions` has the region of each host."""
    batches = collections.defaultdict(list)
    for count, (host, region) in enumerate(zip(hosts, regions, strict=True), 1):
        batches[regions[:count].count(region) // 2].append(host)
    return list(batches.values())


FILTERS = {"rollback_batches": rollback_batches}
