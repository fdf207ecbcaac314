"""Groups and hosts that were probably meant for Holdfast, but that no play selects."""

from collections.abc import Iterator

from .finding import Finding, nearest
from .written import GROUPS, Written, is_own_group

REQUIRED = ("zones", "operations")
#: Low enough to take `monitoring` for `monitors`.
SIMILAR_GROUP = 0.75


def check(written: Written) -> Iterator[Finding]:
    empty = [group for group in GROUPS if not written.members(group)]
    for group in written.groups:
        if group in GROUPS or not (meant := nearest(group, empty, SIMILAR_GROUP)):
            continue
        members = written.members(group)
        if members and (members <= written.hosts or meant in REQUIRED):
            yield Finding(
                group,
                f"Holdfast does not use the group {group}, and {meant} has no hosts. "
                f"Add its hosts to {meant}, or list it in foreign_names.",
            )

    in_regions = written.members(*(group for group in written.groups if group.startswith("region_")))
    with_zone = {host for one in written.definitions if one.name == "zone" and one.file for host in one.hosts}
    if written.is_shared:  # a cloud's inventory can give every host a region and a zone
        in_regions -= written.members(*(group for group in written.groups if _is_for_others(group, written)))
    for host in sorted(((in_regions & with_zone) | written.members("monitors", "holdfast")) - written.hosts):
        meant = nearest(host, written.hosts) if host not in with_zone else ""
        fix = f"Did you mean {meant}?" if meant else "Add it or its region's group to one of them."
        yield Finding(host, f"The host {host} is not deployed: it is in neither zones nor operations. {fix}")


def _is_for_others(group: str, written: Written) -> bool:
    return not is_own_group(group) and not written.members(group) & written.hosts
