"""`holdfast health`: looks at the nodes of both regions, this host's instance and the monitors, all at once."""

from __future__ import annotations

import http.client
import json
import os
import sys
import time
from argparse import Namespace
from collections.abc import Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import replace
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from .. import settings
from ..errors import SettingsError
from ..evidence import files
from ..nodes.status import Status, other_name, with_last_heartbeat
from ..settings import Address, NodeSettings
from . import host, monitors
from .deployment import Deployment
from .findings import Finding, found, merged
from .judge import Side, judge
from .outage import without_symptoms
from .page import health_page
from .reach import reach
from .report import Report, together

#: What the host says of itself, as its command `holdfast` hands it over (host.py).
LOCK, CONTAINERS, LAST_WORDS = "HOLDFAST_RUNBOOK_LOCK", "HOLDFAST_CONTAINERS", "HOLDFAST_LAST_WORDS"
#: As --page: on a host the command runs in a container, which cannot write the host's files.
ONLY_PAGE = Path("-")
NO_ANSWER = "disks, clocks, certificates and backups, because no monitor is reachable"
NO_MONITORS = (
    "disks, clocks, certificates and backups, because there are no monitors (playbooks/verify.yml checks them)"
)
NO_RECEIVERS = "Nobody is notified of alerts: set monitoring_receivers in the inventory (docs/monitoring.md)."
NO_ALERTS = "Nobody is notified of problems, unless your own Prometheus monitors this deployment (docs/monitoring.md)."


def execute(arguments: Namespace) -> int:
    """Exit codes: those of report.py. Raises SettingsError."""
    report = _of_hosts() if arguments.of_hosts else _look(os.environ)
    complete = Deployment.load(os.environ).complete
    report = replace(report, findings=tuple(replace(one, next=complete(one.next)) for one in report.findings))
    now = time.time()
    if arguments.page == ONLY_PAGE:
        sys.stdout.write(health_page(report, now))
        return report.exit_code
    if arguments.page is not None:
        try:
            files.replace(arguments.page, health_page(report, now))
        except OSError as problem:
            raise SettingsError(f"{arguments.page}: cannot be written ({problem.strerror})") from None
    sys.stdout.write(json.dumps(report.as_json()) + "\n" if arguments.json else report.text(now))
    return report.exit_code


def _of_hosts() -> Report:
    """Standard input: {"hosts": {name: what its `holdfast health --json` said, or null}, "monitors": those to ask}.

    Optional: "regions": {name or address: region}, and "errors": {name: why that host said nothing}.
    "ignored" lists patterns of finding codes to leave out, such as Certificate*.
    """
    try:
        told = json.load(sys.stdin)
        hosts = {host: None if said is None else Report.from_json(said) for host, said in told["hosts"].items()}
        given = told.get("monitors")
        watching = monitors.Monitors(**given) if given else None
        regions, errors = dict(told.get("regions", {})), dict(told.get("errors", {}))
        ignored = list(told.get("ignored", ()))
    except (ValueError, KeyError, TypeError, AttributeError) as problem:
        raise SettingsError(f"health --of-hosts: standard input is not a set of host reports ({problem!r})") from None
    more = Report("", ())
    if not any(hosts.values()):  # else they have asked the monitors, whom this machine may not reach
        with ThreadPoolExecutor(8) as pool:
            more = _alerts(_asked(pool, watching), watching)
    report = together(hosts, more, regions, errors)
    kept = (one for one in report.findings if not any(fnmatchcase(one.code, pattern) for pattern in ignored))
    return replace(report, findings=tuple(kept))


def _look(environ: Mapping[str, str]) -> Report:
    # Late: these need the Redis client, which a control machine that runs --of-hosts does not have.
    from ..nodes.look import RegionNodes, as_counted
    from ..region.auto import assess
    from ..region.command import LOOK_SEC, remembered
    from ..region.witness import Witness

    given = as_counted(settings.load_nodes(environ))
    port = settings.load_listen(environ).port
    timeout = max(LOOK_SEC, given.network_timeout_sec)
    watching = monitors.load(environ.get("SECRETS_DIR", "/run/secrets"), given.redis.ca_file)
    own, peers = (RegionNodes(nodes, given.redis, timeout) for nodes in (given.nodes, given.peers))
    witness = Witness(given, timeout)
    with own, peers, witness.links, ThreadPoolExecutor(32) as pool:
        looks = own.ask(), peers.ask()
        view = pool.submit(witness.poll)
        asked = _asked(pool, watching)
        breakers, beats = pool.submit(_ask_instance, port, LOOK_SEC), pool.submit(remembered, port)
        broken = [_reached(pool, nodes, given) for nodes in (given.nodes, given.peers)]
        here, there = (look.wait() for look in looks)
        seen, unchanged, _epoch = beats.result()
        here = {n: with_last_heartbeat(s, seen.get(n), unchanged.get(n)) for n, s in here.items()}
        said = dict(host.last_words(environ.get(LAST_WORDS, "")))
        sides = (
            _side(given.region, here, given.nodes, broken[0], said, not given.peers),
            _side(given.peer_region or other_name(given.region, there), there, given.peers, broken[1], {}),
        )
        serves, findings = judge(*sides)
        alerts = _alerts(asked, watching)
        findings += host.instance(breakers.result(), here, given)
        notes = (*([host.failover(*assess(view.result(), here))] if given.witness else []), *alerts.notes)
    ours = environ.get(CONTAINERS, "")
    findings += [*host.lock(environ.get(LOCK, ""), time.time(), sides), *host.containers(ours)]
    regions = {address: side.name for side in sides for address in side.hosts.values()}
    findings += alerts.findings
    findings = without_symptoms(findings, regions, [side.name for side in sides if not side.silent])
    return Report(serves, tuple(merged(findings)), alerts.unseen, tuple(host.versions(ours)), notes)


def _side(
    name: str,
    nodes: Mapping[str, Status],
    addresses: Mapping[str, Address],
    bare: Mapping[str, Future[str]],
    said: Mapping[str, str],
    alone: bool = False,
) -> Side:
    hosts, broken = {n: a.host for n, a in addresses.items()}, {n: f.result() for n, f in bare.items()}
    return Side(name, nodes, hosts, broken, said, alone)


def _reached(pool: ThreadPoolExecutor, nodes: Mapping[str, Address], given: NodeSettings) -> dict[str, Future[str]]:
    return {name: pool.submit(reach, address, given.redis) for name, address in nodes.items()}


def _asked(pool: ThreadPoolExecutor, watching: monitors.Monitors | None) -> dict[str, Future[monitors.Answer]]:
    if watching is None:
        return {}
    return {address: pool.submit(monitors.ask, address, watching) for address in watching.addresses}


def _alerts(asked: Mapping[str, Future[monitors.Answer]], watching: monitors.Monitors | None) -> Report:
    """What the monitors report. One of them is enough."""
    if watching is None:
        return Report("", (), (NO_MONITORS,), notes=(NO_ALERTS,))
    said: list[Finding] = []
    notes: tuple[str, ...] = ()
    silent: dict[str, str] = {}
    for address, answer in asked.items():
        try:
            said += answer.result().findings
            notes = notes if answer.result().notifies else (NO_RECEIVERS,)
        except (OSError, ValueError, KeyError, http.client.HTTPException) as problem:
            silent[address] = str(problem)
    for address, why in silent.items():
        what = f"Cannot read alerts from the monitor at {address}: {why}."
        where = urlsplit(address).hostname or ""
        fix = f"on {where}: systemctl status prometheus"
        said.append(found("MonitoringBroken", what, fix, address=address, host=where))
    return Report("", tuple(said), (NO_ANSWER,) if len(silent) == len(asked) else (), notes=notes)


def _ask_instance(port: int, timeout_sec: float) -> Any:
    """Its breakers; None if none runs in this container."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout_sec)
    try:
        connection.request("GET", "/circuit-breaker")
        return json.loads(connection.getresponse().read())
    except (OSError, ValueError, http.client.HTTPException):
        return None
    finally:
        connection.close()
