"""`holdfast region fence`, patched so that a competitor changes each guard just before the command does.

This race can happen while a promoted region settles. Environment variables:

- RACES: how many times the competitor wins on each node.
- FENCES: if set, the competitor fences the node at this epoch, instead of raising its membership epoch.
- ATTEMPTS: overrides how often the command tries, for the negative control.
"""

import os
from collections import Counter
from dataclasses import replace

from holdfast.cli import main
from holdfast.nodes.guard import FENCED, Guard
from holdfast.nodes.poll import RegionNodes
from holdfast.region import fence

raced: Counter[str] = Counter()
unraced = RegionNodes.move


def move(self: RegionNodes, node: str, run_id: str, expected: Guard, new: Guard, confirm: bool, reason: str) -> str:
    if raced[node] < int(os.environ["RACES"]):
        raced[node] += 1
        raised = replace(expected, membership_epoch=expected.membership_epoch + 1)
        if "FENCES" in os.environ:
            raised = replace(expected, state=FENCED, region_epoch=int(os.environ["FENCES"]))
        assert not unraced(self, node, run_id, expected, raised, False, "race")
    return unraced(self, node, run_id, expected, new, confirm, reason)


RegionNodes.move = move  # type: ignore[method-assign]
fence.FENCE_ATTEMPTS = int(os.environ.get("ATTEMPTS", fence.FENCE_ATTEMPTS))

if __name__ == "__main__":
    raise SystemExit(main())
