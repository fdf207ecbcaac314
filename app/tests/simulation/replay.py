"""Prints the trace of one seed.

    PYTHONPATH=app/src python -m app.tests.simulation.replay WORLD SEED [CONTROL]

WORLD: cp, edited (CP with an edited list of nodes), changing (CP while nodes join and leave), ap, promoted (CP after a
promotion), promoted-ap, ap-fallback (AP writes that go on to another node), conditional, conditional-hot,
conditional-changing and conditional-promoted (CP in data format 2), expiry (early collection, then a failover or
recovery), disk and disk-restarts (CP with a bad disk, and with verifications that are cut short).
"""

from __future__ import annotations

import sys
import time

from app.tests.simulation.ap_fallback_world import ApFallbackWorld
from app.tests.simulation.ap_world import ApWorld
from app.tests.simulation.changing_world import ChangingWorld
from app.tests.simulation.conditional_world import WORLDS
from app.tests.simulation.cp_world import CpWorld
from app.tests.simulation.disk_world import DiskWorld, RestartsWorld
from app.tests.simulation.edited_world import EditedWorld
from app.tests.simulation.expiry_world import ExpiryWorld
from app.tests.simulation.promoted_ap_world import PromotedApWorld
from app.tests.simulation.promoted_world import PromotedWorld


def main() -> int:
    worlds = {
        "cp": CpWorld,
        "disk": DiskWorld,
        "disk-restarts": RestartsWorld,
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
