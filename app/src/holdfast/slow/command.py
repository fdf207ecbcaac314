"""`holdfast slow`: measures this host, or combines the measurements of all hosts."""

from __future__ import annotations

import json
import os
import sys
from argparse import Namespace
from collections.abc import Callable, Mapping
from typing import Any

from .. import settings
from ..errors import SettingsError
from ..health.deployment import Deployment
from ..health.host import rows
from . import plan, report
from .figures import HERE, HostSample
from .parts import parts

#: The environment variable in which the host's `holdfast` wrapper passes its measurements of the local nodes.
#: ``readings.nodes`` parses it.
NODES = "HOLDFAST_NODES"
EDGE = "http://edge:8405?scope=server"
REFUSED = 3


def execute(arguments: Namespace) -> int:
    """Return 0, or 3 if --out or --back was refused. Raises SettingsError."""
    if not arguments.of_hosts:
        if arguments.out or arguments.back:
            raise SettingsError("slow: --out and --back require --combine-hosts; use runbooks/find_slow.yml")
        return _show({HERE: _measure(arguments, os.environ)}, {}, arguments)
    samples, client = _read_stdin()
    if arguments.out or arguments.back:
        return _plan(
            plan.take_out if arguments.out else plan.return_to_service, arguments.out or arguments.back, samples
        )
    return _show(samples, client, arguments)


def _show(samples: Mapping[str, HostSample | None], client: Mapping[str, Any], arguments: Namespace) -> int:
    """Print the report. For a single host, the JSON is the raw sample, which --combine-hosts reads."""
    own, measured = samples.get(HERE), (parts(samples, client), samples, arguments.round_trip_ms)
    if arguments.json:
        sys.stdout.write(json.dumps(own.as_json() if own else report.as_json(*measured)) + "\n")
    else:
        sys.stdout.write(Deployment.load(os.environ).complete(report.text(*measured)))
    return 0


def _plan(
    planner: Callable[[str, Mapping[str, HostSample | None]], plan.Plan],
    part: str,
    samples: Mapping[str, HostSample | None],
) -> int:
    try:
        sys.stdout.write(json.dumps(planner(part, samples).as_json()) + "\n")
        return 0
    except plan.Refused as error:
        sys.stderr.write(f"{error}.\n")
        return REFUSED


def _read_stdin() -> tuple[dict[str, HostSample | None], Mapping[str, Any]]:
    """Parse {"hosts": {name: output of `holdfast slow --json`, or null}, "client": a probe report}."""
    try:
        document = json.load(sys.stdin)
        samples = {
            host: None if sample is None else HostSample.from_json(sample) for host, sample in document["hosts"].items()
        }
        return samples, (document.get("client") or {}).get("modes", {})
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        raise SettingsError(f"slow --combine-hosts: stdin does not contain per-host results ({error!r})") from None


def _measure(arguments: Namespace, environ: Mapping[str, str]) -> HostSample:
    from ..health.command import CONTAINERS  # imported late: combining results needs no network code
    from .measure import measure_host

    node_settings, port = settings.load_nodes(environ), settings.load_listen(environ).port
    containers = environ.get(CONTAINERS, "")
    running = [name for name, state, _ in rows(containers) if state == "running"]
    replicas = dict(arguments.replica) or {
        n: f"http://{n}:{port}" for n in running if n.startswith(("app_cp_", "app_ap_"))
    }
    edge = arguments.edge or (EDGE if "edge" in running else "")
    return measure_host(node_settings, replicas, edge, containers, environ.get(NODES, ""), arguments.seconds)
