"""Role outputs for tests, made by the real planners from a healthy deployment in which east is active."""

import json
from dataclasses import asdict, replace
from pathlib import Path
from types import SimpleNamespace

from holdfast.region import status_json
from holdfast.region.opening import opening
from holdfast.region.plan import region_plan
from holdfast.settings import TOMBSTONE_GRACE_SEC
from holdfast.slow.figures import READY, VOTES, HostSample
from holdfast.slow.plan import take_out
from holdfast_ops.drill.zone import drill_zone_plan
from holdfast_ops.hosts.replacement import upkeep_replacement
from holdfast_ops.hosts.updates import upkeep_chosen
from holdfast_ops.region.membership import membership_plan
from holdfast_ops.restore.recovery import recovery_nodes, recovery_plan
from holdfast_ops.restore.region import restore_region_plan
from holdfast_ops.rollout.versions import versions_made
from holdfast_ops.vault.rotation import act

from tests.support.service.statuses import copy, primary

EPOCH = 3
NOW = 1_777_630_499
NODES = ("db_g1", "db_g2", "db_g3")
ADDRESSES = {"a1": "127.0.0.11", "b1": "127.0.0.12", "c1": "127.0.0.13", "d1": "127.0.0.14"}


def layout(**regions):
    """The variable `regions`, active region first. Each lists the hosts of db_g1, db_g2, ...; None skips a number."""
    return {
        region: {
            "nodes": [
                {"name": f"db_g{number}", "host": host, "address": ADDRESSES[host], "port": number}
                for number, host in enumerate(hosts, 1)
                if host
            ],
            "edges": [
                {"zone": host[0], "host": host, "address": at} for host, at in ADDRESSES.items() if host in hosts
            ],
        }
        for region, hosts in regions.items()
    }


def status(region, own, peers):
    """What `holdfast region status` prints for these nodes."""
    settings = SimpleNamespace(region=region, tombstone_grace_sec=TOMBSTONE_GRACE_SEC, changing=())
    return status_json.document(settings, own, peers, EPOCH)


REGIONS = layout(east=["a1", "b1", "a1"], west=["d1"] * 3)
PRIMARIES = {name: primary(name, "east", EPOCH) for name in NODES}
REPLICAS = {name: replace(copy(name, "east", EPOCH), heartbeat_ms=NOW * 1000, clock_ms=NOW * 1000) for name in NODES}
ACTIVE, STANDBY = status("east", PRIMARIES, REPLICAS), status("west", REPLICAS, PRIMARIES)


def _accepted(plan):
    """The plan as plain JSON values. A real role would not continue with a refused one."""
    assert not any(map(plan.get, ("refusal", "refusals", "wrong"))), plan
    return json.loads(json.dumps(plan))


def _deployed(regions):
    """By host, what the module upkeep_look finds."""
    return {
        edge["host"]: {
            "deployed": True,
            "work": "",
            "recorded": [node["name"] for node in region["nodes"] if node["host"] == edge["host"]],
            "region": name,
            "nodes": {node["name"]: f"{node['address']}:{node['port']}" for node in region["nodes"]},
            "access": {n["name"]: {"public_address": n["host"], "ssh": n["address"]} for n in region["nodes"]},
        }
        for name, region in regions.items()
        for edge in region["edges"]
    }


def promotion():
    return _accepted(region_plan(STANDBY, "east", rpo_seconds=300))


def reopening():
    restarted = {name: primary(name, "east", EPOCH, confirmed=False) for name in NODES}
    return _accepted(asdict(opening("east", restarted, "west", REPLICAS, EPOCH)))


def restore(to):
    return _accepted(restore_region_plan([], ACTIVE, run="r", to=to, undo="", without=[]))


def recovery():
    facts = {"guard": {"state": "member", "region_epoch": EPOCH}, "role": "master", "keys": 5, "sentinel": ""}
    backup = {"moment": NOW, "facts": facts}
    surveyed = {"uploaded": NOW, "newest": backup, "chosen": backup, "certificate": "a chain"}
    found = [node | surveyed for node in recovery_nodes(REGIONS, without="d1")]
    return _accepted(recovery_plan(found, REGIONS, to="newest", without="d1", begun_in=""))


def membership(before, after):
    report = {"serving": [{"region": next(iter(before)), "epoch": EPOCH}], "note": {}}
    hosts = {host: state | report for host, state in _deployed(before).items() if host in _deployed(after)}
    return _accepted(membership_plan(hosts, after, gone=[]))


def replacement(host, lives=False, regions=REGIONS):
    states = _deployed(regions)
    if not lives:
        states[host] |= {"deployed": False, "recorded": [], "region": "", "nodes": {}, "access": {}}
    return _accepted(upkeep_replacement(states, host, ADDRESSES, regions, serving=next(iter(regions))))


def update(*outdated):
    pending = {
        host: {"packages": ["openssl"] if host in outdated else [], "restart": "", "begun": False}
        for host in ("a1", "b1", "d1", "o1")
    }
    return upkeep_chosen(pending, reboot="")


def rotation(stage, kinds):
    empty_store = SimpleNamespace(read=dict)
    return _accepted(act(empty_store, "read", stage, kinds, Path("tokens"), checking=True))


def version(name):
    return versions_made({"a1": {"version": name, "settings": {"app_log_level": "INFO"}}}, {"app": "image"}, {})


def slow_host():
    """Takes a1 out of a region with one node per host."""
    samples = {
        host: HostSample("east", True, {node: VOTES, "app_cp_1": READY}, ways={name: {} for name in NODES})
        for host, node in zip(("a1", "b1", "c1"), NODES, strict=True)
    }
    return _accepted(take_out("a1", samples).as_json())


def zone_drill(zone):
    edges, reports = REGIONS["east"]["edges"], {}
    for edge in edges:
        urls = [f"https://{edge['address']}:{port}" for port in (1, 2)]
        health = [{"item": url, "status": 200, "json": {"zone": edge["zone"]}} for url in urls]
        reports[edge["host"]] = {"status": {"rc": 0, "stdout": json.dumps(ACTIVE)}, "edges": health}
    return _accepted(drill_zone_plan(reports, zone, REGIONS, {"east": edges}, fallbacks={}))
