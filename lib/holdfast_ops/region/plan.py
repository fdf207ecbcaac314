"""The service's failover planner as filters.

It runs from this checkout, because the hosts may have an older release.
"""

from holdfast.region.plan import has_quorum, region_plan, region_serves
from holdfast.region.status_json import RegionStatus


def region_has_quorum(status: RegionStatus) -> bool:
    """Whether the region that reported ``status`` has a quorum of voting nodes with its own data."""
    return has_quorum(status["nodes"], status["region"])


FILTERS = {"region_has_quorum": region_has_quorum, "region_plan": region_plan, "region_serves": region_serves}
