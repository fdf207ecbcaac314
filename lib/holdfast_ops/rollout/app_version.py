"""Recovers role app's variables from its Compose file, including files of earlier releases."""

import re
from collections.abc import Mapping
from typing import Any, TypedDict

import yaml
from holdfast.settings import DECLARED

VERSIONED = {name: setting for name, setting in DECLARED.items() if setting.variable and setting.versioned}
#: The first release's settings, in the order in which version names hash them. Never change this list. A later setting
#: is recorded only where it differs from its default, so adding one renames no version.
ALWAYS_RECORDED = """
    NETWORK_TIMEOUT_SEC MAX_STALENESS_MS MAX_VALUE_BYTES MAX_CLOCK_DRIFT_MS OUTBOX_MAX_BYTES LOG_LEVEL
    CIRCUIT_BREAKER_THRESHOLD CIRCUIT_BREAKER_WINDOW_SEC RATE_LIMITS DRAIN_SEC AUDIT_PSEUDONYMISE""".split()


class AppVersion(TypedDict, total=False):
    version: str  # empty in older files
    image: str
    tfstate: bool
    settings: dict[str, Any]  # by role variable


class HostVersions(TypedDict):
    given: AppVersion  # what is deployed
    wanted: AppVersion  # what the host's variables define


def with_defaults(recorded: Mapping[str, Any]) -> dict[str, Any]:
    """A version's variables, including those that it omits because they have their defaults."""
    return {
        setting.variable: setting.default for name, setting in VERSIONED.items() if name not in ALWAYS_RECORDED
    } | dict(recorded)


def app_version(compose_file: str) -> AppVersion:
    """Returns {} without a file."""
    compose = yaml.safe_load(compose_file) if compose_file.strip() else None
    if not compose or not compose["services"]:  # role docker_engine writes a placeholder without services
        return {}
    service = compose["x-service"]
    limits = service["deploy"]["resources"]["limits"]
    settings = {VERSIONED[name].variable: value for name, value in compose["x-settings"].items() if name in VERSIONED}
    replicas = sum(name.startswith("app_cp_") for name in compose["services"])
    return {
        "version": service["labels"].get("io.holdfast.version", ""),
        "image": service["image"],
        "tfstate": "TFSTATE" in compose["x-settings"],
        "settings": settings
        | {"app_replicas": replicas, "app_cpus": limits["cpus"], "app_memory_limit": limits["memory"]},
    }


class Layout(TypedDict):
    variables: dict[str, Any]
    secrets_hash: str


def _nodes(listed: str) -> list[dict[str, object]]:
    """Parse NAME=ADDRESS:PORT,..."""
    found = re.findall(r"([^=,]+)=([^,]+):(\d+)", listed)
    return [{"name": name, "host": address, "address": address, "port": int(port)} for name, address, port in found]


def app_layout(compose_file: str) -> Layout:
    """Everything in the file that belongs to no version, and that a rollback therefore keeps."""
    compose = yaml.load(compose_file, yaml.BaseLoader) or {}  # noqa: S506 - builds only strings
    if not compose.get("services"):
        return {"variables": {}, "secrets_hash": ""}
    settings, services = compose["x-settings"], compose["services"]
    replicators = (service for name, service in services.items() if name.startswith("app_replicate"))
    variables = {
        "app_region": settings["REGION"],
        "app_zone": settings["ZONE"],
        "app_nodes": _nodes(settings["NODES"]),
        "app_peer_nodes": _nodes(settings.get("PEER_NODES", "")),
        "app_peer_region": settings.get("PEER_REGION", ""),
        "app_changing_nodes": re.findall(r"[^,]+", settings.get("CHANGING_NODES", "")),
        "app_local_nodes": [service["environment"]["LOCAL_NODE"] for service in replicators],
        "app_witness": settings.get("WITNESS", ""),
        "app_tfstate": "TFSTATE" in settings,
    }
    if agent := services.get("failover"):
        variables["app_failover_detection_seconds"] = int(agent["environment"]["FAILOVER_DETECTION_SEC"])
        variables["app_failover_rpo_seconds"] = int(agent["environment"]["FAILOVER_RPO_SEC"])
    return {"variables": variables, "secrets_hash": compose["x-service"]["labels"]["io.holdfast.configuration"]}


FILTERS = {"app_version": app_version, "app_layout": app_layout}
