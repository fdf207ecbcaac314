"""The service's failover planner as filters. It runs from this checkout, because the hosts may have an older release."""

from __future__ import annotations

from holdfast.region.plan import region_plan, region_serves

FILTERS = {"region_plan": region_plan, "region_serves": region_serves}
