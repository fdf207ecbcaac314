"""The filter `app_version`: recovers the role's variables from its Compose file, including files of earlier releases."""

from __future__ import annotations

import re
from typing import Any

import yaml

#: Settings that describe the deployment rather than the version. A rollback never restores them.
UNVERSIONED = re.compile(r"REGION|ZONE|NODES|CHANGING_NODES|PEER_.*|WITNESS|LOCAL_NODE|DATA_FORMAT|TFSTATE|RELEASE|REDIS_.*")


def _variable(setting: str) -> str:
    return "app_" + re.sub(r"_sec$", "_seconds", setting.lower())


def app_version(compose_file: str) -> dict[str, Any]:
    """Returns {version, image, tfstate, settings: {variable: value}}, or {} without a file. ``version`` is "" in older files."""
    compose = yaml.safe_load(compose_file) if compose_file.strip() else None
    if not compose:
        return {}
    service = compose["x-service"]
    limits = service["deploy"]["resources"]["limits"]
    settings = {_variable(name): value for name, value in compose["x-settings"].items() if not UNVERSIONED.fullmatch(name)}
    replicas = sum(name.startswith("app_cp_") for name in compose["services"])
    return {
        "version": service["labels"].get("io.holdfast.version", ""),
        "image": service["image"],
        "tfstate": "TFSTATE" in compose["x-settings"],
        "settings": settings | {"app_replicas": replicas, "app_cpus": limits["cpus"], "app_memory_limit": limits["memory"]},
    }


FILTERS = {"app_version": app_version}
