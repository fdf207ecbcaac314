"""The monitors' alerts as findings: they see what no node shows, such as disks, clocks, certificates and backups."""

from __future__ import annotations

import base64
import json
import ssl
import urllib.request
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Any

from ..errors import SettingsError
from .findings import Finding

#: In the directory of the secrets. Who has it may read metrics and alerts, and change nothing.
FILE = "monitors.json"
HEARTBEAT = "Watchdog"
#: Alerts whose first command is this one lead to a closer look instead.
HEALTH, CLOSER = "holdfast health", "holdfast region status"
ANSWER_SEC = 1.5


@dataclass(frozen=True, slots=True)
class Monitors:
    """``addresses``: https://host:port of each Prometheus."""

    addresses: tuple[str, ...]
    username: str = ""
    password: str = ""
    ca_file: str = ""


@dataclass(frozen=True, slots=True)
class Answer:
    """``findings``: firing and pending alerts. ``notifies``: False if the monitor reports that it has no receivers."""

    findings: list[Finding]
    notifies: bool


def load(directory: str, ca_file: str) -> Monitors | None:
    """None where the inventory has no monitors. Raises SettingsError."""
    path = Path(directory) / FILE
    if not path.exists():
        return None
    try:
        given = json.loads(path.read_text(encoding="utf-8"))
        return Monitors(tuple(given["addresses"]), given["username"], given["password"], ca_file)
    except (OSError, ValueError, KeyError, TypeError) as problem:
        raise SettingsError(f"{path} cannot be read ({problem!r}). Run playbooks/zones.yml to rewrite it") from None


def ask(address: str, monitors: Monitors) -> Answer:
    """Raises OSError or ValueError."""
    login = base64.b64encode(f"{monitors.username}:{monitors.password}".encode()).decode()
    request = urllib.request.Request(f"{address}/api/v1/alerts", headers={"Authorization": f"Basic {login}"})  # noqa: S310
    context = ssl.create_default_context(cafile=monitors.ca_file or None)
    # Monitors are on the deployment's own network, which a proxy from the environment cannot reach.
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    with direct.open(request, timeout=ANSWER_SEC) as answer:
        told = json.load(answer)["data"]["alerts"]
    heartbeat = next((alert for alert in told if alert["labels"]["alertname"] == HEARTBEAT), None)
    if heartbeat is None:
        raise ValueError("it has not evaluated its rules yet, or they are broken")
    findings = [_finding(alert) for alert in told if alert["labels"]["alertname"] != HEARTBEAT]
    return Answer(findings, heartbeat.get("annotations", {}).get("receivers") != "0")


def _finding(alert: Mapping[str, Any]) -> Finding:
    labels, words = dict(alert["labels"]), alert["annotations"]
    labels.pop("part_of", None)  # every alert has it, and findings that are seen directly do not
    first = words.get("first", "")
    return Finding(
        labels.pop("alertname"),
        labels.pop("severity", "warning"),
        words.get("summary", ""),
        words.get("notice", ""),
        CLOSER if first == HEALTH else first,
        datetime.fromisoformat(alert["activeAt"]).timestamp(),
        labels,
        sure=alert["state"] == "firing",
    )
