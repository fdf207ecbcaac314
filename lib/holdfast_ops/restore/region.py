"""Filters that plan a region restore: which run to resume, which epochs to use, and which writes it would undo."""

import re
from typing import Any, TypedDict

from holdfast.nodes.guard import VOTING
from holdfast.nodes.status import majority
from holdfast.region.status_json import NodeStatus, RegionStatus

from ..region.plan import region_has_quorum

TIMESTAMP = re.compile(r"\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}Z")


class RestorePlan(TypedDict):
    run: str  # this run, or the unfinished one that it resumes
    to: str  # the target time. Exactly one of `to`, `undo` and `abandon` is set
    undo: str  # the run to roll back
    abandon: str  # the unfinished run to cancel
    without: list[str]  # permanently lost nodes
    fence: int  # the region epoch for fencing
    adopt: int  # the region epoch for reactivating
    fenced_at: int  # the fence epoch of the run that is being undone
    begun: bool  # this resumes an unfinished run
    adopted: bool  # some node votes at the `adopt` epoch, so no more data is swapped
    serves: bool  # a majority does, including a member, so reactivation is complete
    voting: bool  # the run has begun, but nodes vote without having been adopted
    followers: list[str]  # the other region's nodes that are replicating
    others: list[str]  # its remaining nodes
    lines: list[str]
    refusals: list[str]


class RestoreRecord(TypedDict, total=False):
    """What each host stores of a RestorePlan, to resume or undo it. Older records lack `without` and `adopt`."""

    run: str
    to: str
    undo: str
    without: list[str]
    fence: int
    adopt: int
    ended: bool
    abandoned: bool


def restore_region_unfinished(records: list[RestoreRecord], status: RegionStatus) -> RestoreRecord:
    """The record of the unfinished restore, or {}.

    ``records`` come from all hosts of the region that reported ``status``.

    A run has ended if any host says so, because others may have been down. It is also obsolete once a node votes above
    its target epoch, or once the other region, at or above its fence epoch, votes or is replicated by these nodes.
    """
    ended = {record["run"] for record in records if record.get("ended")}
    left = [record for record in records if record["run"] not in ended and not _is_obsolete(record, status)]
    return max(left, key=_adopt) if left else {}


def _epoch(node: NodeStatus) -> int:
    return int(node["region_epoch"] or 0)


def _adopt(record: RestoreRecord) -> int:
    return int(record.get("adopt") or int(record["fence"]) + 1)


def _is_obsolete(record: RestoreRecord, status: RegionStatus) -> bool:
    def votes(node: NodeStatus) -> bool:
        return node.get("state") in VOTING

    own, all_nodes = list(status["nodes"].values()), [*status["nodes"].values(), *status["peers"].values()]
    others = [
        n for n in all_nodes if n.get("region") not in (None, status["region"]) and _epoch(n) >= int(record["fence"])
    ]
    above = any(votes(node) and _epoch(node) > _adopt(record) for node in all_nodes)
    return above or any(votes(node) or (node in own and node["role"] == "replica") for node in others)


def _own_primaries(status: RegionStatus) -> list[NodeStatus]:
    return [
        node
        for node in status["nodes"].values()
        if node.get("role") == "primary" and node.get("region") == status["region"]
    ]


def _is_adopted(node: NodeStatus, adopt: int) -> bool:
    """Whether the node votes with the restored data.

    Only ``history`` proves that, because a lifted fence may have the same epoch.
    """
    return node["state"] in VOTING and _epoch(node) == node.get("history") == adopt


def _is_settled(status: RegionStatus, adopt: int) -> bool:
    """Whether `holdfast region adopt` has finished.

    Promoted nodes show only that the command began. If it missed a node, no restored key is readable.
    """
    members = [node for node in _own_primaries(status) if node.get("state") == "member" and _epoch(node) == adopt]
    return region_has_quorum(status) and bool(members)


def restore_region_plan(
    records: list[RestoreRecord],
    status: RegionStatus,
    run: str,
    to: str,
    undo: str,
    without: list[str],
    abandon: str = "",
    accept_unseen: str = "",
) -> RestorePlan:
    """Plans a restore (``to``), an ``undo`` or an ``abandon``. ``records`` come from all hosts of the region."""
    begun = restore_region_unfinished(records, status)
    # A resumed run may exclude more nodes, but not fewer: an excluded node was not fenced, and may be serving again.
    same = (begun.get("to"), begun.get("undo")) == (to, undo) and set(begun.get("without", [])) <= set(without)
    adopted = bool(begun) and any(_is_adopted(node, _adopt(begun)) for node in _own_primaries(status))
    serves = adopted and _is_settled(status, _adopt(begun))
    if serves and not same and not abandon:
        begun, adopted = {}, False  # the earlier run finished, but did not record its end
    voting = bool(begun) and not adopted and any(node["state"] in VOTING for node in _own_primaries(status))
    refusals = _refused_arguments(to, undo, abandon)
    if abandon and (abandon != begun.get("run") or adopted):
        refusals.append(f"abandon is '{abandon}'; {_may_abandon(begun, adopted)}")
    if begun and not abandon and not same:
        refusals.append(
            f"Run {begun['run']} started to restore this region and did not finish. Resume it with "
            f"{_arguments(begun)}; afterwards -e undo={begun['run']} rolls it back. "
            f"If it has swapped no data yet, -e abandon={begun['run']} cancels it"
        )
    if undo and not begun:
        refusals += _refused_undo(records, undo)
    unreachable = [
        name
        for name, node in status["nodes"].items()
        if not node.get("reachable") and name not in without and not begun
    ]
    if unreachable:
        refusals.append(
            f"{', '.join(unreachable)} is unreachable. Start it, or, if it is permanently lost, "
            f"add -e without={','.join([*without, *unreachable])}; "
            "it must then be emptied before it returns"
        )
    low = [
        name
        for name, node in status["nodes"].items()
        if node.get("reachable") and name not in without and _has_older_epoch(node, status)
    ]
    if low and not begun:
        refusals.append(
            f"{', '.join(low)} holds data from an older region epoch, which a restore could bring back. "
            "Empty and repair it (runbooks/restore_node.yml with -e to=nothing), "
            f"or add -e without={','.join([*without, *low])}"
        )
    if not abandon and not adopted:
        refusals += _refused_unseen(status, accept_unseen)
    if len(status["nodes"]) - len(without) < majority(len(status["nodes"])):
        refusals.append(f"Without {', '.join(without)} the region has no quorum")
    if int(status["epoch"]) == 0 and not begun:
        refusals.append(
            "The region epoch is unknown, because no node's guard could be read. Check `holdfast region status`"
        )
    fence, adopt = _epochs(begun, status, voting and not abandon, adopted)
    fences = [int(record["fence"]) for record in records if undo and record["run"] == undo]
    follow = [name for name, peer in status["peers"].items() if peer.get("role") == "replica" and name not in without]
    return {
        "run": begun.get("run", run),
        "to": to,
        "undo": undo,
        "without": sorted(without),
        "abandon": abandon,
        "fence": fence,
        "adopt": adopt,
        "fenced_at": max(fences, default=0),
        "begun": bool(begun),
        "adopted": adopted,
        "serves": serves,
        "voting": voting,
        "followers": [] if abandon else follow,
        "others": [] if abandon else sorted(set(status["peers"]) - set(follow)),
        "lines": _lines(status["region"], to, undo, begun.get("run", run), adopt, adopted, abandon),
        "refusals": refusals,
    }


def _refused_unseen(status: RegionStatus, accept_unseen: str) -> list[str]:
    """Refuses unless the other region is known to be a standby.

    `holdfast region adopt` checks this too, but only after the swap.
    """
    region, peers = status["region"], list(status["peers"].values())
    if accept_unseen not in ("", region):
        return [f"accept_unseen is '{accept_unseen}', but the region being restored is {region}"]
    seen = [
        peer
        for peer in peers
        if peer.get("reachable")
        and (
            peer["role"] == "replica"
            or peer["state"] is None
            or (peer["state"] == "fenced" and peer["region"] != region)
        )
    ]
    if accept_unseen or not peers or len(seen) >= majority(len(peers)):
        return []
    return [
        f"Only {len(seen)} of {len(peers)} nodes of the other region are confirmed as standby, "
        f"so it might be promoted while {region} is fenced. "
        f"Start them, or, if you know that nobody will promote it, add -e accept_unseen={region}"
    ]


def _has_older_epoch(node: NodeStatus, status: RegionStatus) -> bool:
    epochs = [_epoch(other) for other in _own_primaries(status) if other["state"] in VOTING]
    return bool(epochs) and node.get("region_epoch") is not None and _epoch(node) < max(epochs)


def _epochs(begun: RestoreRecord, status: RegionStatus, voting: bool, adopted: bool) -> tuple[int, int]:
    """The (fence, adopt) epochs. They are chosen above every epoch seen, and are fixed once a node has been adopted."""
    seen = int(status["epoch"])
    if not begun:
        return seen + 1, seen + 2
    fence, adopt = int(begun["fence"]), _adopt(begun)
    nodes = (*status["nodes"].values(), *status["peers"].values())
    if adopted or any(
        n.get("history") == n.get("region_epoch") == adopt and n["region"] == status["region"] for n in nodes
    ):
        return fence, adopt
    if voting:  # the fence was lifted, so its epoch cannot be used again
        fence = seen + 1
    return fence, max(adopt, seen + 1, fence + 1)


def _refused_arguments(to: str, undo: str, abandon: str) -> list[str]:
    if sum(map(bool, (to, undo, abandon))) != 1:
        return [
            (
                "Give exactly one of -e to=<time>, -e undo=<run> to roll back a restore, "
                "or -e abandon=<run> to cancel an unfinished one"
            )
        ]
    if to and not TIMESTAMP.fullmatch(to):
        return [f"to is '{to}'. Give one UTC time for all nodes, such as 2026-05-01T10:14:59Z"]
    return []


def _may_abandon(begun: RestoreRecord, adopted: bool) -> str:
    if adopted:
        return (
            f"run {begun['run']} has already swapped the data: "
            f"finish it with {_arguments(begun)}, then use -e undo={begun['run']}"
        )
    return f"the unfinished run is: {begun.get('run', 'none')}"


def _arguments(record: RestoreRecord) -> str:
    argument = f"-e undo={record['undo']}" if record["undo"] else f"-e to={record['to']}"
    return f"{argument} -e without={','.join(record['without'])}" if record.get("without") else argument


def _refused_undo(records: list[RestoreRecord], undo: str) -> list[str]:
    ended = [record for record in records if record.get("ended")]
    abandoned = {record["run"] for record in ended if record.get("abandoned")}
    known = sorted({record["run"] for record in ended} - abandoned)
    if undo not in {record["run"] for record in records} - abandoned:
        return [f"undo is '{undo}', but no such restore is recorded. Recorded: {', '.join(known) or 'none'}"]
    undone_by = next((record["run"] for record in ended if record["undo"] == undo), "")
    if undone_by:
        return [
            (
                f"Run {undone_by} has already rolled back {undo}. "
                f"To return to the state before {undone_by}, use -e undo={undone_by}"
            )
        ]
    return []


def _lines(region: str, to: str, undo: str, run: str, adopt: int, adopted: bool, abandon: str) -> list[str]:
    if abandon:
        return [f"Abandon run {abandon}: swap no data, and lift its fence so that {region} serves as before"]
    if adopted:
        return [f"Run {run} has already restored every node of {region}: swap no more data, and finish that run"]
    what = f"their state at {to}" if to else f"their state before run {undo}"
    return [
        f"Fence {region}, restore all its nodes to {what}, then reactivate it at region epoch {adopt}",
        f"LOST for clients: every write since {to or f'run {undo}'}",
        f"Save the current data as <node>.before-{run}; -e undo={run} brings it back",
    ]


def restore_region_preview(compared: list[dict[str, Any]]) -> list[str]:
    """Summarizes `holdfast backup compare` in one line per node and mode. Contains counts, but no keys."""
    lines = []
    for result in compared:
        if "shortage" in result:
            lines.append(
                f"NO PREVIEW on {result['host']}: {result['shortage']}. The restore needs no second copy in memory, "
                "but this data has not been test-loaded. For a preview, cancel and free some memory there"
            )
            continue
        for mode in ("cp", "ap"):
            found = result[mode]
            newest = f"; newest write undone: {found['newest_write_undone']}" if found["newest_write_undone"] else ""
            lines.append(
                f"{result['node']} {mode.upper()}: {found['changed']} keys get an older value, "
                f"{found['gone']} disappear, {found['back']} come back, {found['same']} stay{newest}"
            )
    return lines


def restore_region_examples(compared: list[dict[str, Any]]) -> list[str]:
    """Sample keys for the operator's terminal. They are user data, so they must not go into a record."""
    examples = {f"{e['face']}:{e['key']} ({e['what']})" for result in compared for e in result.get("examples", ())}
    return [f"for example: {', '.join(sorted(examples)[:20])}"] if examples else []


def restore_region_followed(status: RegionStatus, epoch: int, followers: list[str]) -> bool:
    """Whether all ``followers`` are connected replicas at ``epoch``, which means that they have the restored data."""
    peers = [status["peers"].get(name, {}) for name in followers]
    return all(
        p.get("role") == "replica" and p.get("link") == "up" and p.get("region_epoch") == int(epoch) for p in peers
    )


def restore_region_fenced(statuses: list[RegionStatus], epoch: int) -> list[str]:
    """The region's nodes that at least one host sees fenced at ``epoch``."""
    seen = {
        name
        for status in statuses
        for name, node in status["nodes"].items()
        if node.get("role") == "primary" and node.get("state") == "fenced" and node.get("region_epoch") == int(epoch)
    }
    return sorted(seen)


def restore_region_lifted(statuses: list[RegionStatus], epoch: int) -> list[str]:
    """The region's nodes whose fence at ``epoch`` was already lifted. That fence cannot, and need not, be set again."""
    return sorted(
        {
            name
            for status in statuses
            for name, node in status["nodes"].items()
            if _is_lifted(node, status["region"], epoch)
        }
    )


def _is_lifted(node: NodeStatus, region: str, epoch: int) -> bool:
    own = node.get("role") == "primary" and node.get("region") == region
    return own and node["state"] != "fenced" and _epoch(node) >= int(epoch)


FILTERS = {
    "restore_region_unfinished": restore_region_unfinished,
    "restore_region_plan": restore_region_plan,
    "restore_region_preview": restore_region_preview,
    "restore_region_examples": restore_region_examples,
    "restore_region_fenced": restore_region_fenced,
    "restore_region_lifted": restore_region_lifted,
    "restore_region_followed": restore_region_followed,
}
