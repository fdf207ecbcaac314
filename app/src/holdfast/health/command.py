"""`holdfast health`: polls the nodes of both regions, this host's app instance and the monitors concurrently."""

from __future__ import annotations

import http.client
import json
import os
import sys
import time
from argparse import Namespace
from collections.abc import Mapping, Sequence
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
from . import drift, host, monitors
from .causes import explain
from .deployment import Deployment
from .diagnosis import CUT, LARGE_LOST, SILENT, RegionView, diagnose
from .findings import Finding, deduplicate, detected
from .links import Probe, link_findings, partly_connected, sees_only_itself
from .page import health_page
from .probe import STEP_SEC, reach
from .report import Report, merge_reports

#: Environment variables in which the host's `holdfast` wrapper passes the host's state (parsed in host.py).
LOCK, CONTAINERS, LOG_TAILS = "HOLDFAST_RUNBOOK_LOCK", "HOLDFAST_CONTAINERS", "HOLDFAST_LAST_WORDS"
INSPECTION = "HOLDFAST_INSPECTION"
#: `--page -` prints the HTML. On a host the command runs in a container, which cannot write the host's files.
STDOUT = Path("-")
MONITORS_UNREACHABLE = "disks, clocks, certificates and backups, because no monitor is reachable"
OFFLINE = "the other hosts, because this host's containers cannot reach them. They may be serving: ask one of them"
ALONE = "the other hosts, because none answers. This host may be the one that is cut off: ask another before you act"
NO_MONITORS = (
    "disks, clocks, certificates and backups, because there are no monitors (playbooks/verify.yml checks them)"
)
NO_RECEIVERS = "Nobody is notified of alerts: set monitoring_receivers in the inventory (docs/monitoring.md)."
NO_ALERTS = "Nobody is notified of problems, unless your own Prometheus monitors this deployment (docs/monitoring.md)."


def execute(arguments: Namespace) -> int:
    """Run the command and return one of the exit codes in report.py. Raises SettingsError."""
    report = _merge_host_reports() if arguments.of_hosts else _check_host(os.environ)
    complete = Deployment.load(os.environ).complete
    report = replace(
        report, findings=tuple(replace(finding, next=complete(finding.next)) for finding in report.findings)
    )
    now = time.time()
    if arguments.page == STDOUT:
        sys.stdout.write(health_page(report, now))
        return report.exit_code
    if arguments.page is not None:
        try:
            files.replace(arguments.page, health_page(report, now))
        except OSError as error:
            raise SettingsError(f"{arguments.page}: cannot be written ({error.strerror})") from None
    sys.stdout.write(json.dumps(report.as_json()) + "\n" if arguments.json else report.text(now))
    return report.exit_code


def _merge_host_reports() -> Report:
    """Merge the host reports in the JSON object on standard input, which has these fields:

    - "hosts": host name -> the output of its `holdfast health --json`, or null.
    - "monitors" (optional): the monitors to query.
    - "regions" (optional): host name or address -> region.
    - "errors" (optional): host name -> why it did not report.
    - "ignored" (optional): patterns of finding codes to leave out, such as Certificate*.
    """
    try:
        document = json.load(sys.stdin)
        hosts = {
            host: None if output is None else Report.from_json(output) for host, output in document["hosts"].items()
        }
        monitor_fields = document.get("monitors")
        monitoring = monitors.Monitors(**monitor_fields) if monitor_fields else None
        regions, errors = dict(document.get("regions", {})), dict(document.get("errors", {}))
        ignored = list(document.get("ignored", ()))
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        raise SettingsError(f"health --combine-hosts: stdin is not a set of host reports ({error!r})") from None
    alerts = Report("", ())
    # Query the monitors only if no host reported: host reports already include the alerts, and the monitors may be
    # unreachable from here.
    if not any(hosts.values()):
        with ThreadPoolExecutor(8) as pool:
            alerts = _alerts(_query_monitors(pool, monitoring), monitoring)
    report = merge_reports(hosts, alerts, regions, errors)
    kept = (
        finding for finding in report.findings if not any(fnmatchcase(finding.code, pattern) for pattern in ignored)
    )
    return replace(report, findings=tuple(kept))


def _check_host(environ: Mapping[str, str]) -> Report:
    """This command runs in a container. If the host has cut that off, every node would seem to be down."""
    own = list(drift.differences(environ.get(INSPECTION, "")))
    if not any(map(drift.is_offline, own)):
        return _check_deployment(environ, own)
    containers = environ.get(CONTAINERS, "")
    findings = deduplicate([*own, *host.lock(environ.get(LOCK, ""), time.time()), *host.containers(containers)])
    return Report("", tuple(findings), (OFFLINE,), tuple(host.versions(containers)))


def _check_deployment(environ: Mapping[str, str], own_faults: Sequence[Finding] = ()) -> Report:
    # Imported late: these need the Redis client, which a control machine that runs --combine-hosts lacks.
    from ..nodes.poll import RegionNodes, with_current_members
    from ..region.auto import assess
    from ..region.command import POLL_TIMEOUT_SEC, instance_observations
    from ..region.witness import Witness

    config = with_current_members(settings.load_nodes(environ))
    port = settings.load_listen(environ).port
    timeout = max(POLL_TIMEOUT_SEC, config.network_timeout_sec)
    monitoring = monitors.load(environ.get("SECRETS_DIR", "/run/secrets"), config.redis.ca_file)
    own, peers = (RegionNodes(nodes, config.redis, timeout) for nodes in (config.nodes, config.peers))
    witness = Witness(config, timeout)
    with own, peers, witness.links, ThreadPoolExecutor(32) as pool:
        polls = own.poll(), peers.poll()
        view = pool.submit(witness.poll)
        queries = _query_monitors(pool, monitoring)
        breakers, beats = pool.submit(_fetch_breakers, port, POLL_TIMEOUT_SEC), pool.submit(instance_observations, port)
        pending = [_probe_nodes(pool, nodes, config) for nodes in (config.nodes, config.peers)]
        here, there = (poll.wait() for poll in polls)
        last_beats, unchanged, _epoch = beats.result()
        here = {n: with_last_heartbeat(s, last_beats.get(n), unchanged.get(n)) for n, s in here.items()}
        results = (
            _probe_results(pool, pending[0], here, config.nodes, config),
            _probe_results(pool, pending[1], there, config.peers, config),
        )
        log_tails = dict(host.log_tails(environ.get(LOG_TAILS, "")))
        sides = (
            _side(config.region, here, config.nodes, results[0], log_tails, not config.peers),
            _side(config.peer_region or other_name(config.region, there), there, config.peers, results[1], {}),
        )
        sides = _with_cut_links(*sides, config)
        serves, findings = diagnose(*sides)
        alerts = _alerts(queries, monitoring)
        findings += host.instance(breakers.result(), here, config)
        notes = (*([host.failover(*assess(view.result(), here))] if config.witness else []), *alerts.notes)
    containers = environ.get(CONTAINERS, "")
    findings += [*host.lock(environ.get(LOCK, ""), time.time(), sides), *host.containers(containers)]
    deployment = Deployment.load(environ)
    probes = tuple(
        Probe(deployment.host, side.name, node, deployment.names.get(address, address), address, side.probes[node])
        for side in sides
        for node, address in side.hosts.items()
    )
    alerted = drift.without_alerts_about([deployment.host] if environ.get(INSPECTION) else [], alerts.findings)
    findings = deduplicate([*own_faults, *link_findings(probes), *findings, *alerted])
    unseen = alerts.unseen
    if unseen and sees_only_itself(probes):
        serves, unseen = "", (ALONE, *unseen)
    alive = [side.name for side in sides if not side.silent]
    explained = explain(findings, probes, {deployment.host: config.region}, alive)
    return Report(serves, explained, unseen, tuple(host.versions(containers)), notes, probes)


def _with_cut_links(here: RegionView, there: RegionView, config: NodeSettings) -> tuple[RegionView, RegionView]:
    """Ask this region's nodes about the silent hosts, and mark those that some of them still hear from as CUT."""
    from ..nodes.poll import RegionNodes  # imported late, as above

    reachable = {node: config.nodes[node] for node, status in here.nodes.items() if status.reachable}
    if len(reachable) < 2 or SILENT not in (*here.probes.values(), *there.probes.values()):
        return here, there
    with RegionNodes(reachable, config.redis, STEP_SEC) as nodes:
        client_lists = [clients for clients in nodes.clients().values() if clients is not None]

    def marked(side: RegionView) -> RegionView:
        silent = (node for node, result in side.probes.items() if result == SILENT)
        cut = {node: CUT for node in silent if partly_connected(side.hosts[node], client_lists)}
        return replace(side, probes={**side.probes, **cut})

    return marked(here), marked(there)


def _side(
    name: str,
    nodes: Mapping[str, Status],
    addresses: Mapping[str, Address],
    probes: Mapping[str, str],
    log_tails: Mapping[str, str],
    single_region: bool = False,
) -> RegionView:
    hosts = {n: a.host for n, a in addresses.items()}
    return RegionView(name, nodes, hosts, probes, log_tails, single_region)


def _probe_nodes(
    pool: ThreadPoolExecutor, nodes: Mapping[str, Address], config: NodeSettings
) -> dict[str, Future[str]]:
    return {name: pool.submit(reach, address, config.redis) for name, address in nodes.items()}


def _probe_results(
    pool: ThreadPoolExecutor,
    pending: Mapping[str, Future[str]],
    nodes: Mapping[str, Status],
    addresses: Mapping[str, Address],
    config: NodeSettings,
) -> dict[str, str]:
    """Wait for the probes, and keep the failures that are confirmed, so that one lost packet is no finding.

    A failed poll confirms any. A poll's requests are small, though, so LARGE_LOST may need a second probe.
    """
    results = {node: "" if nodes[node].reachable else probe.result() for node, probe in pending.items()}
    doubtful = {n: addresses[n] for n, probe in pending.items() if nodes[n].reachable and probe.result() == LARGE_LOST}
    repeated = _probe_nodes(pool, doubtful, config)
    return results | {node: LARGE_LOST for node, probe in repeated.items() if probe.result() == LARGE_LOST}


def _query_monitors(
    pool: ThreadPoolExecutor, monitoring: monitors.Monitors | None
) -> dict[str, Future[monitors.Alerts]]:
    if monitoring is None:
        return {}
    return {address: pool.submit(monitors.fetch_alerts, address, monitoring) for address in monitoring.addresses}


def _alerts(queries: Mapping[str, Future[monitors.Alerts]], monitoring: monitors.Monitors | None) -> Report:
    """Combine the monitors' alerts into a report. One reachable monitor is enough."""
    if monitoring is None:
        return Report("", (), (NO_MONITORS,), notes=(NO_ALERTS,))
    findings: list[Finding] = []
    notes: tuple[str, ...] = ()
    errors: dict[str, str] = {}
    for address, query in queries.items():
        try:
            findings += query.result().findings
            notes = notes if query.result().notifies else (NO_RECEIVERS,)
        except (OSError, ValueError, KeyError, http.client.HTTPException) as error:
            errors[address] = str(error)
    for address, reason in errors.items():
        summary = f"Cannot read alerts from the monitor at {address}: {reason}."
        hostname = urlsplit(address).hostname or ""
        fix = f"on {hostname}: systemctl status prometheus"
        findings.append(detected("MonitoringBroken", summary, fix, address=address, host=hostname))
    return Report("", tuple(findings), (MONITORS_UNREACHABLE,) if len(errors) == len(queries) else (), notes=notes)


def _fetch_breakers(port: int, timeout_sec: float) -> Any:
    """Return the local app instance's circuit breakers, or None if no instance runs in this container."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout_sec)
    try:
        connection.request("GET", "/circuit-breaker")
        return json.loads(connection.getresponse().read())
    except (OSError, ValueError, http.client.HTTPException):
        return None
    finally:
        connection.close()
