"""Prints the trace of one seed.

    PYTHONPATH=app/src python -m app.tests.simulation.replay WORLD SEED [CONTROL]

WORLD: cp, edited (CP with an edited list of nodes), changing (CP while nodes join and leave), ap, promoted (CP after a
promotion), promoted-ap, ap-fallback (AP writes that go on to another node), conditional, conditional-hot,
conditional-changing and conditional-promoted (CP in data format 2), expiry (early collection, then a failover or
recovery), disk, disk-restarts and disk-replaced (CP with a bad disk, with verifications that are cut short, and with
old servers that return), restart-impaired, restart-turnover and restart-power-cut (see restart_world.py).

The worlds lease, partition, switchover and switchover-connected have no trace, and print only their result.
"""

from __future__ import annotations

import sys
import time
from functools import partial

from app.tests.simulation import disk_world, lease_world, restart_world, switchover_world
from app.tests.simulation.ap_fallback_world import ApFallbackWorld
from app.tests.simulation.ap_world import ApWorld
from app.tests.simulation.changing_world import ChangingWorld
from app.tests.simulation.conditional_world import WORLDS
from app.tests.simulation.cp_world import CpWorld
from app.tests.simulation.edited_world import EditedWorld
from app.tests.simulation.expiry_world import ExpiryWorld
from app.tests.simulation.partition_world import PartitionWorld
from app.tests.simulation.promoted_ap_world import PromotedApWorld
from app.tests.simulation.promoted_world import PromotedWorld

UNTRACED = {
    "lease": lease_world.World,
    "partition": PartitionWorld,
    "switchover": switchover_world.World,
    "switchover-connected": partial(switchover_world.World, connected=True),
}


def main() -> int:
    if sys.argv[1] in UNTRACED:
        problem = UNTRACED[sys.argv[1]](int(sys.argv[2]), *sys.argv[3:]).run().problem
        print(problem or "no violation")
        return 1 if problem else 0
    worlds = {
        "cp": CpWorld,
        **disk_world.WORLDS,
        **restart_world.WORLDS,
        "edited": EditedWorld,
        "changing": ChangingWorld,
        "ap": ApWorld,
        "ap-fallback": ApFallbackWorld,
        "promoted": PromotedWorld,
        "promoted-ap": PromotedApWorld,
        "expiry": ExpiryWorld,
        **WORLDS,
    }
    world = worlds[sys.argv[1]]
    seed, controls = int(sys.argv[2]), frozenset(sys.argv[3:])
    began = time.monotonic()
    result = world(seed, controls, trace=True).run()
    print(result, f"{time.monotonic() - began:.3f} s")
    return 1 if result.problem else 0


if __name__ == "__main__":
    sys.exit(main())
