"""Plans a zone drill, and refuses one that could cause an outage. Pure: no I/O."""

import json
from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

from holdfast.nodes.guard import MEMBER
from holdfast.nodes.status import majority
from holdfast.region.status_json import RegionStatus, load_votes

from ..refusal import Refusal
from ..region.layout import Edge, Regions

Record = Mapping[str, Any]
MODES = ("cp", "ap")


class ZoneDrillPlan(Refusal):
    region: str
    host: str  # the host to take down
    edge: list[str | int | None]  # its edge's address and CP port
    urls: dict[str, str]  # its edge's URL by mode
    left: list[str]  # the nodes that keep serving
    writers: list[str]  # the probe's clients, as <zone>-<mode>
    probe_options: list[str]  # for `holdfast probe run`


def _status(report: Record) -> RegionStatus | None:
    return json.loads(report["status"]["stdout"]) if report["status"].get("rc") == 0 else None


def _problems(edge: Edge, report: Record | None) -> list[str]:
    """The problems that one zone reports. Every zone is checked, because the link between two survivors may be down."""
    host = edge["host"]
    if not report or not (status := _status(report)):
        return [f"{host} does not report its status"]
    problems = ["a change of zones is unfinished"] if status.get("changing") else []
    votes = load_votes(status)
    for name, node in status["nodes"].items():
        if not node["reachable"]:
            problems.append(f"{host} cannot reach {name}")
        elif name not in votes.voters:
            problems += votes.explain([name])
        elif node["state"] != MEMBER or node.get("problem"):  # a promoted region needs all its nodes for reads
            problems.append(f"{name} is not a healthy voting member")
    for answer in report["edges"]:
        if answer.get("status") != 200 or str(answer.get("json", {}).get("zone")) != str(edge["zone"]):
            problems.append(f"{answer['item']} is not served by its own zone, {edge['zone']}")
    return problems


def drill_zone_plan(
    reports: Mapping[str, Record], zone: str, regions: Regions, edges: Mapping[str, Sequence[Edge]], fallbacks: Record
) -> ZoneDrillPlan | Refusal:
    """Returns the plan for a zone drill, or a refusal if the drill must not run.

    `reports` has, for each reachable host, the results of `holdfast region status` and of its edge's CP and AP health
    checks.
    """
    active = {status["region"] for status in map(_status, reports.values()) if status and status.get("serving_epoch")}
    if len(active) != 1:
        return {
            "refusal": (
                f"A zone drill needs exactly one active region, and found {len(active)}. "
                "Run `sudo holdfast health` on a host"
            )
        }
    [region] = active
    zones = {str(edge["zone"]): edge for edge in edges[region]}
    if zone not in zones:
        return {
            "refusal": f"The active region {region} has no zone {zone}. Give -e drill_zone=<one of {', '.join(zones)}>"
        }
    lost, nodes = zones[zone], regions[region]["nodes"]
    left = [node["name"] for node in nodes if node["host"] != lost["host"]]
    if len(left) < majority(len(nodes)):
        return {
            "refusal": (
                f"Without zone {zone}, {region} has {len(left)} of {len(nodes)} nodes and no quorum. "
                "It needs three zones"
            )
        }
    if problems := dict.fromkeys(
        problem for edge in zones.values() for problem in _problems(edge, reports.get(edge["host"]))
    ):
        return {
            "refusal": (
                f"Every zone must be healthy, but {'; '.join(problems)}. "
                "Run `sudo holdfast health` on a host for the fix"
            )
        }
    targets = {
        (name, mode): (edge["address"], urlsplit(answer["item"]).port)
        for name, edge in zones.items()
        for mode, answer in zip(MODES, reports[edge["host"]]["edges"], strict=True)
    }
    options = [f"--target={name}/{mode}=https://{address}:{port}" for (name, mode), (address, port) in targets.items()]
    return {
        "refusal": "",
        "region": region,
        "host": lost["host"],
        "edge": list(targets[zone, "cp"]),
        "urls": {mode: "https://{}:{}".format(*targets[zone, mode]) for mode in MODES},
        "left": left,
        "writers": [f"{name}-{mode}" for name, mode in targets],
        "probe_options": [
            *options,
            f"--lost-zone={zone}",
            *(f"--fallback={mode}={url}" for mode, url in fallbacks.items()),
        ],
    }


FILTERS = {"drill_zone_plan": drill_zone_plan}
