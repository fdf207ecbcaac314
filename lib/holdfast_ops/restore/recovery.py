"""Plans a recovery from the backups: which region and nodes to restore, and at which region epoch.

Pure: no I/O, no clock.

Each node is restored to its own newest backup, and the nodes are merged like replicas with different lag after a
promotion. The result has everything that the newest of them has. It takes a majority at one region epoch, because a
majority has every acknowledged CP write.
"""

from __future__ import annotations

import math
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any, TypedDict

from holdfast.nodes.guard import FENCED, VOTING
from holdfast.nodes.status import majority

from ..region.layout import PlacedNode, Regions

#: A node whose data is this much older than the newest had stopped backing up or replicating. It is refilled from the
#: others.
STALE_SECONDS = 900
#: How many region epochs a recovery skips. A failover or restore after the last backup may have used epochs that no
#: backup shows, and clients may still hold versions from them.
EPOCH_MARGIN = 10
MORE_ADVICE = {"Empty": ", and that the hosts have their old names", "Damaged": ", or choose an earlier -e to=<time>"}


class RecoveryPlan(TypedDict, total=False):
    """Hosts store the plan, so that an interrupted recovery can resume. A refused plan has only `refusal`."""

    refusal: str
    region: str
    epoch: int  # the region epoch at which the region is activated
    to: str  # the requested time, or "newest"
    ends: str  # the time of the newest restored data
    restored: list[str]  # the nodes that get their own backup
    emptied: list[str]  # the nodes that are refilled from those
    replicas: list[str]  # the other region's nodes
    uploaded: float  # Unix time of the newest upload; a later one shows that an old host is still running
    certificate: str  # the edges' ACME chain from the backups, or empty
    activated: bool
    lines: list[str]


class RecoveryHost(TypedDict):
    name: str
    unused: bool  # none of its nodes has been in use
    record: RecoveryPlan  # stored by an earlier run, or empty


class Progress(TypedDict):
    plan: RecoveryPlan  # an earlier run's plan if it activated the region, else empty
    region: str  # the region that it began to restore, or empty
    used: list[str]  # the hosts that hold other data


class SurveyedNode(PlacedNode, total=False):
    """A node's backups, as the module recovery_survey describes them. An unreadable one has the last three fields."""

    listing: str
    uploaded: float
    newest: Mapping[str, Any]
    chosen: Mapping[str, Any] | None
    certificate: str
    problem: str
    kind: str
    fix: str


@dataclass(frozen=True)
class Backup:
    """One node's backup. `ends` is the time of its newest data.

    `era` is (region epoch, whether the node was voting), and sorts backups from oldest to newest. The epoch alone is
    not enough, because a fence and the promotion after it may share one.
    """

    region: str
    node: str
    era: tuple[int, bool]
    primary: bool
    ends: float
    size: int

    @classmethod
    def of(cls, region: str, node: str, made: Mapping[str, Any], limit: float) -> Backup | None:
        """Builds a Backup from a backup set's metadata.

        Returns None if the node had no guard or was being repaired: its backup may be missing writes.
        """
        facts = made["facts"]
        guard = facts["guard"] or {}
        if guard.get("state") not in (*VOTING, FENCED):
            return None
        voting, primary = guard["state"] != "fenced", facts["role"] == "master"
        # Date a replica or a fenced node by its last heartbeat (`sentinel`), because its backups continue long after
        # its data has stopped changing.
        ends = int(facts["sentinel"]) / 1000 if facts["sentinel"] and not (voting and primary) else made["moment"]
        return cls(region, node, (int(guard["region_epoch"]), voting), primary, min(ends, limit), facts["keys"])


def recovery_progress(hosts: Sequence[RecoveryHost]) -> Progress:
    """Determines how far an earlier recovery got."""
    records = [host["record"] for host in hosts if host["record"]]
    plan = next((record for record in records if record["activated"]), None)
    if plan:
        lines = [f"{plan['region']} has already been restored: leave its data as it is, and finish the deployment"]
        return {"plan": {**plan, "lines": lines}, "region": plan["region"], "used": []}
    used = [host["name"] for host in hosts if not host["unused"] and not host["record"]]
    return {"plan": {}, "region": records[0]["region"] if records else "", "used": used}


def recovery_nodes(regions: Regions, without: object) -> list[PlacedNode]:
    """The nodes of both regions whose backups are read. `without` names hosts, nodes, or <host>/<node>."""
    return [
        {"name": node["name"], "host": node["host"]}
        for region in regions.values()
        for node in region["nodes"]
        if _names(node).isdisjoint(_words(without))
    ]


def recovery_plan(
    found: Sequence[SurveyedNode], regions: Regions, to: str, without: object, begun_in: str
) -> RecoveryPlan:
    """Plans the recovery from `found`, the result of recovery_survey.

    Returns either a "refusal", or the plan with "lines" to show to the operator.
    """
    region_of = {node["host"]: name for name, region in regions.items() for node in region["nodes"]}
    known = {name for region in regions.values() for node in region["nodes"] for name in _names(node)}
    if unknown := [word for word in _words(without) if word not in known]:
        return {"refusal": f"without names {', '.join(unknown)}; the hosts are {', '.join(region_of)}"}
    if any(node.get("problem") is not None for node in found):
        return {"refusal": _unreadable(found, _words(without))}
    limit = math.inf if to == "newest" else datetime.fromisoformat(to).timestamp()
    backups = [
        b
        for node in found
        if node["chosen"] and (b := Backup.of(region_of[node["host"]], node["name"], node["chosen"], limit))
    ]
    chosen = _majority(backups, regions)
    if not chosen:
        return {"refusal": _no_majority(found, to)}
    region, restored = chosen[0].region, sorted(backup.node for backup in chosen)
    if begun_in not in ("", region):
        return {
            "refusal": (
                f"an earlier run set up {begun_in} as the active region, but these backups are of {region}. "
                "Reinstall the hosts"
            )
        }
    guards = [made["facts"]["guard"] or {} for node in found for made in (node["newest"], node["chosen"]) if made]
    epoch = max(int(guard.get("region_epoch", 0)) for guard in guards) + EPOCH_MARGIN
    emptied = [node["name"] for node in regions[region]["nodes"] if node["name"] not in restored]
    ends = _shown(max(backup.ends for backup in chosen))
    lines = [
        "Deploy every host, building the images from this version of Holdfast",
        *(
            f"Restore {b.node} of {region} to {_shown(b.ends)}: region epoch {b.era[0]}, about {b.size} Redis keys"
            for b in chosen
        ),
        *(
            f"Refill {node} from the other nodes: its backup is left out, too old, or from another region epoch"
            for node in emptied
        ),
        f"Activate {region} at region epoch {epoch}, then start the edges, DNS, backups and monitoring",
        f"LOST for clients: every write after {ends}",
    ]
    return {
        "refusal": "",
        "region": region,
        "epoch": epoch,
        "to": to,
        "ends": ends,
        "restored": restored,
        "emptied": emptied,
        "replicas": [node["name"] for name, other in regions.items() if name != region for node in other["nodes"]],
        "uploaded": max(node["uploaded"] for node in found),
        "certificate": max(
            ((node["uploaded"], node["certificate"]) for node in found if node.get("certificate")), default=(0, "")
        )[1],
        "activated": False,
        "lines": lines,
    }


def _majority(backups: list[Backup], regions: Regions) -> list[Backup]:
    """Selects the backups to restore: the recent ones of the newest era for which a majority of one region's nodes has
    a backup.

    If both regions have such a majority, the primaries' backups are preferred.
    """
    if not backups:
        return []
    _, newest = max((backup.era, backup.ends) for backup in backups)
    groups: dict[tuple[tuple[int, bool], bool, str], list[Backup]] = {}
    for backup in backups:
        if backup.ends >= newest - STALE_SECONDS:
            groups.setdefault((backup.era, backup.primary, backup.region), []).append(backup)
    enough = [key for key, group in groups.items() if len(group) >= majority(len(regions[key[2]]["nodes"]))]
    return groups[max(enough)] if enough else []


def _unreadable(found: Sequence[SurveyedNode], without: list[str]) -> str:
    failed = [node for node in found if node.get("problem") is not None]
    problems = "; ".join(dict.fromkeys(node["problem"] for node in failed))
    fixes = list(
        dict.fromkeys(node["fix"][0].upper() + node["fix"][1:] + MORE_ADVICE.get(node["kind"], "") for node in failed)
    )
    if len(failed) < len(found):
        hosts = dict.fromkeys([*without, *(node["host"] for node in failed)])
        fixes.append(f"To recover from the other backups, add -e without={','.join(hosts)}")
    return f"{'. '.join(fixes)}. The backups cannot be read: {problems}"


def _no_majority(found: Sequence[SurveyedNode], to: str) -> str:
    ends = ", ".join(f"{node['host']}/{node['name']} {_shown(node['newest']['moment'])}" for node in found)
    wanted = "recent backups" if to == "newest" else f"backups that cover {to}"
    return (
        f"no region has {wanted} of a majority of its nodes, so acknowledged writes could be missing. They end at: "
        f"{ends or 'none'}. Give a time that a majority covers with -e to=<time>, or leave out fewer nodes"
    )


def _names(node: PlacedNode) -> set[str]:
    return {node["name"], node["host"], f"{node['host']}/{node['name']}"}


def _words(given: object) -> list[str]:
    return re.findall(r"""[^\s,'"\[\]]+""", str(given or ""))


def _shown(moment: float) -> str:
    return datetime.fromtimestamp(moment, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


FILTERS = {function.__name__: function for function in (recovery_progress, recovery_nodes, recovery_plan)}
