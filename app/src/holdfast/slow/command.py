"""`holdfast slow`: measures on this host, or puts together what all hosts have measured."""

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
from .figures import HERE, Look
from .parts import parts

#: What the host's command `holdfast` says of its nodes (readings.nodes).
NODES = "HOLDFAST_NODES"
EDGE = "http://edge:8405?scope=server"
REFUSED = 3


def execute(arguments: Namespace) -> int:
    """Exit codes: 0 measured, 3 a part may not go out or come back. Raises SettingsError."""
    if not arguments.of_hosts:
        if arguments.out or arguments.back:
            raise SettingsError("slow: --out and --back require --of-hosts; use runbooks/find_slow.yml")
        return _show({HERE: _look(arguments, os.environ)}, {}, arguments)
    looks, client = _told()
    if arguments.out or arguments.back:
        return _plan(plan.take_out if arguments.out else plan.take_back, arguments.out or arguments.back, looks)
    return _show(looks, client, arguments)


def _show(looks: Mapping[str, Look | None], client: Mapping[str, Any], arguments: Namespace) -> int:
    """The JSON of one host is what it has measured, for --of-hosts."""
    own, measured = looks.get(HERE), (parts(looks, client), looks, arguments.round_trip_ms)
    if arguments.json:
        sys.stdout.write(json.dumps(own.as_json() if own else report.as_json(*measured)) + "\n")
    else:
        sys.stdout.write(Deployment.load(os.environ).complete(report.text(*measured)))
    return 0


def _plan(
    judge: Callable[[str, Mapping[str, Look | None]], plan.Plan], part: str, looks: Mapping[str, Look | None]
) -> int:
    try:
        sys.stdout.write(json.dumps(judge(part, looks).as_json()) + "\n")
        return 0
    except plan.Refused as why:
        sys.stderr.write(f"{why}.\n")
        return REFUSED


def _told() -> tuple[dict[str, Look | None], Mapping[str, Any]]:
    """Standard input: {"hosts": {name: what its `holdfast slow --json` said, or null}, "client": a probe's report}."""
    try:
        told = json.load(sys.stdin)
        looks = {host: None if said is None else Look.from_json(said) for host, said in told["hosts"].items()}
        return looks, (told.get("client") or {}).get("modes", {})
    except (ValueError, KeyError, TypeError, AttributeError) as problem:
        raise SettingsError(f"slow --of-hosts: stdin does not contain per-host results ({problem!r})") from None


def _look(arguments: Namespace, environ: Mapping[str, str]) -> Look:
    from ..health.command import CONTAINERS  # late, as measure: --of-hosts talks to nobody
    from .measure import look

    given, port = settings.load_nodes(environ), settings.load_listen(environ).port
    containers = environ.get(CONTAINERS, "")
    running = [name for name, state, _ in rows(containers) if state == "running"]
    replicas = dict(arguments.replica) or {
        n: f"http://{n}:{port}" for n in running if n.startswith(("app_cp_", "app_ap_"))
    }
    edge = arguments.edge or (EDGE if "edge" in running else "")
    return look(given, replicas, edge, containers, environ.get(NODES, ""), arguments.seconds)
