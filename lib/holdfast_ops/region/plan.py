"""The service's failover planner as filters. It runs from this checkout, because the hosts may have an older release."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "app/src"))

from holdfast.region.plan import region_plan, region_serves


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"region_plan": region_plan, "region_serves": region_serves}
