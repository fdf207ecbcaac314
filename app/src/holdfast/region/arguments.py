"""The arguments of `holdfast region`. Every `holdfast` command imports this module, so keep its imports light."""

from __future__ import annotations

import math
from argparse import ArgumentParser, ArgumentTypeError
from pathlib import Path

from .. import moments


def add_arguments(parser: ArgumentParser) -> None:
    actions = parser.add_subparsers(dest="action", required=True)
    status = actions.add_parser("status", help="show the state of every node in both regions")
    status.add_argument("--json", action="store_true", help="print JSON (always on)")
    fence = actions.add_parser("fence", help="stop this region from serving")
    fence.add_argument("--reason", required=True, help="recorded in the audit log and the guards")
    fence.add_argument(
        "--wait-for-replicas",
        "--copies",
        dest="copies",
        type=_seconds,
        default=0.0,
        metavar="SEC",
        help="wait up to SEC for the fence to reach the other region's replicas",
    )
    unfence = actions.add_parser("unfence", help="cancel a switchover before the other region is promoted")
    opened = actions.add_parser("open", help="make this region active when neither is (dry run without --confirm)")
    opened.add_argument("--epoch", type=_epoch, metavar="N", help="region epoch (default: next unused)")
    opened.add_argument("--reason", default="opened by hand", help="recorded in the audit log and the guards")
    opened.add_argument(
        "--accept-data-loss",
        type=_lost_seconds,
        default=0.0,
        metavar="SEC",
        help="accept losing up to SEC of writes if the other region was active more recently",
    )
    promote = actions.add_parser("promote", help="activate this region after its replicas became primaries")
    promote.add_argument("--reason", default="promoted by hand", help="recorded in the audit log and the guards")
    promote.add_argument(
        "--claim", action="store_true", help="first claim the armed witness and wait until the old region's leases end"
    )
    auto = actions.add_parser("auto", help="show, arm or disarm automatic failover")
    auto.add_argument("switch", nargs="?", choices=("status", "on", "off"), default="status")
    auto.add_argument("--if-new", action="store_true", help="with off: only if the nodes have no valid setting")
    auto.add_argument("--json", action="store_true", help="with on or off: print JSON on a terminal too")
    adopt = actions.add_parser("adopt", help="activate this region after a point-in-time restore of all nodes")
    adopt.add_argument("--reason", default="adopted by hand", help="recorded in the audit log and the guards")
    target = adopt.add_mutually_exclusive_group(required=True)
    target.add_argument(
        "--to", type=_restore_time, metavar="TIME", help="the point in time that all nodes were restored to, or newest"
    )
    target.add_argument(
        "--fenced-at", type=_epoch, metavar="N", help="undo a restore: the nodes hold their previous data, fenced at N"
    )
    settle = actions.add_parser("settle", help="sync the nodes after a promotion now, instead of in the background")
    for action in (opened, promote, adopt, settle):
        action.add_argument("--without", metavar="NODE", action="append", default=[], help="a permanently lost node")
    confirm = actions.add_parser(
        "confirm", help="confirm manually that this region is still active after its nodes restarted"
    )
    for action in (fence, unfence, promote, adopt, confirm):
        action.add_argument("--epoch", type=_epoch, required=True, metavar="N", help="the region epoch")
    for action in (unfence, opened, adopt, confirm, auto):
        action.add_argument(
            "--confirm", metavar="REGION", help="this region's name, to confirm that no other region is active"
        )
    _add_compare(
        actions.add_parser(
            "compare",
            help="after a failover, list this region's unreplicated writes",
            description="Compares this region with the active one. `holdfast compare` compares nodes within a region.",
        )
    )
    _add_replay(actions.add_parser("replay", help="replay the writes found by `compare` through the API"))


def add_switchover_arguments(parser: ArgumentParser) -> None:
    parser.add_argument("--epoch", type=_epoch, required=True, metavar="N", help="the new region epoch")
    parser.add_argument("--reason", required=True, help="recorded in the audit log and the guards")
    parser.add_argument("--advertise", metavar="ADDRESS", help="this host's address as the other region reaches it")


def _add_compare(compare: ArgumentParser) -> None:
    compare.add_argument("--out", metavar="FILE", required=True, help="JSON Lines output file; - for stdout")
    compare.add_argument("--json", action="store_true", help="print the summary as JSON (always on)")
    compare.add_argument("--without", metavar="NODE", action="append", default=[], help="a permanently lost node")
    compare.add_argument(
        "--without-peer",
        metavar="NODE",
        action="append",
        default=[],
        help="a permanently lost node in the active region",
    )


def _add_replay(replay: ArgumentParser) -> None:
    replay.add_argument("file", metavar="FILE", help="output of `region compare` or `backup compare-keys`")
    replay.add_argument(
        "--from-region", "--of", dest="of", metavar="REGION", help="require that FILE comes from this (old) region"
    )
    replay.add_argument("--url-cp", metavar="URL", help="CP endpoint of the active region; omit to skip CP writes")
    replay.add_argument("--url-ap", metavar="URL", help="AP endpoint of the active region; omit to skip AP writes")
    replay.add_argument("--ca-file", type=Path, help="CA certificate for https:// URLs")
    replay.add_argument("--token-file", type=Path, help="file with a write token, ideally without a rate limit")
    replay.add_argument(
        "--resolver", metavar="ADDRESS[:PORT]", action="append", default=[], help="DNS server to use (repeatable)"
    )
    replay.add_argument(
        "--class",
        dest="classes",
        action="append",
        choices=("safe", "conflict", "undone"),
        default=[],
        help="class of writes to replay (repeatable; default: safe)",
    )
    replay.add_argument("--key", action="append", default=[], help="replay only this key (repeatable)")
    replay.add_argument("--drills", action="store_true", help="include keys written by drills")
    replay.add_argument("--rate", type=float, default=200.0, help="keys per second (default: 200)")
    replay.add_argument("--timeout", type=float, default=5.0, help="request timeout in seconds (default: 5)")


def _restore_time(text: str) -> str:
    """Normalize a time to the form that the guards of restored nodes store."""
    try:
        return text if text == "newest" else moments.format_time(moments.parse(text))
    except ValueError as error:
        raise ArgumentTypeError(f"{error}. Fix: {moments.FIX}") from None


def _seconds(text: str) -> float:
    number = float(text)
    if not 0 < number <= 3600:
        raise ValueError
    return number


def _lost_seconds(text: str) -> float:
    number = float(text)
    if not 0 <= number < math.inf:
        raise ValueError
    return number


def _epoch(text: str) -> int:
    if not text.isdigit() or not 1 <= int(text) < 1 << 31:
        raise ValueError
    return int(text)
