"""Turns the monitors' alerts into findings. They cover what nodes cannot: disks, clocks, certificates and backups."""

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

#: A file in the secrets directory, with read-only credentials for metrics and alerts.
FILE = "monitors.json"
HEARTBEAT = "Watchdog"
#: If an alert suggests `holdfast health`, which the user has just run, suggest `holdfast region status` instead.
HEALTH, REGION_STATUS = "holdfast health", "holdfast region status"
TIMEOUT_SEC = 1.5


@dataclass(frozen=True, slots=True)
class Monitors:
    """How to connect to the monitors. ``addresses`` has the https://host:port of each Prometheus."""

    addresses: tuple[str, ...]
    username: str = ""
    password: str = ""
    ca_file: str = ""


@dataclass(frozen=True, slots=True)
class Alerts:
    """One monitor's alerts.

    ``findings``: the firing and pending alerts. ``notifies``: False if the monitor reports that it has no receivers.
    """

    findings: list[Finding]
    notifies: bool


def load(directory: str, ca_file: str) -> Monitors | None:
    """Load the monitors' addresses and credentials, or return None if there are none. Raises SettingsError."""
    path = Path(directory) / FILE
    if not path.exists():
        return None
    try:
        fields = json.loads(path.read_text(encoding="utf-8"))
        return Monitors(tuple(fields["addresses"]), fields["username"], fields["password"], ca_file)
    except (OSError, ValueError, KeyError, TypeError) as error:
        raise SettingsError(f"{path} cannot be read ({error!r}). Run playbooks/zones.yml to rewrite it") from None


def fetch_alerts(address: str, monitors: Monitors) -> Alerts:
    """Fetch the alerts of one monitor. Raises OSError or ValueError."""
    login = base64.b64encode(f"{monitors.username}:{monitors.password}".encode()).decode()
    request = urllib.request.Request(f"{address}/api/v1/alerts", headers={"Authorization": f"Basic {login}"})  # noqa: S310
    context = ssl.create_default_context(cafile=monitors.ca_file or None)
    # Ignore any proxy set in the environment: it cannot reach the monitors on the deployment's own network.
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    with direct.open(request, timeout=TIMEOUT_SEC) as response:
        alerts = json.load(response)["data"]["alerts"]
    heartbeat = next((alert for alert in alerts if alert["labels"]["alertname"] == HEARTBEAT), None)
    if heartbeat is None:
        raise ValueError("it has not evaluated its rules yet, or they are broken")
    findings = [_finding(alert) for alert in alerts if alert["labels"]["alertname"] != HEARTBEAT]
    return Alerts(findings, heartbeat.get("annotations", {}).get("receivers") != "0")


def _finding(alert: Mapping[str, Any]) -> Finding:
    labels, texts = dict(alert["labels"]), alert["annotations"]
    labels.pop("part_of", None)  # only alerts have this label, so it would defeat deduplication
    first = texts.get("first", "")
    return Finding(
        labels.pop("alertname"),
        labels.pop("severity", "warning"),
        texts.get("summary", ""),
        texts.get("notice", ""),
        REGION_STATUS if first == HEALTH else first,
        datetime.fromisoformat(alert["activeAt"]).timestamp(),
        labels,
        confirmed=alert["state"] == "firing",
    )
