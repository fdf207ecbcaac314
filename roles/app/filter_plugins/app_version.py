"""The filter `app_version`: what a Compose file of this role gives a host, as the role's variables. Also reads those of releases before."""

from __future__ import annotations

import re
from typing import Any

import yaml

#: Settings that say where a host is, and not what is run: no version goes back to them.
PLACE = re.compile(r"REGION|ZONE|NODES|CHANGING_NODES|PEER_.*|WITNESS|LOCAL_NODE|DATA_FORMAT|TFSTATE|RELEASE|REDIS_.*")


def _variable(setting: str) -> str:
    return "app_" + re.sub(r"_sec$", "_seconds", setting.lower())


def app_version(compose_file: str) -> dict[str, Any]:
    """{version, image, tfstate, settings: {variable: value}}, or {} for no file. ``version``: "" where the file does not name it yet."""
    held = yaml.safe_load(compose_file) if compose_file.strip() else None
    if not held:
        return {}
    service = held["x-service"]
    limits = service["deploy"]["resources"]["limits"]
    settings = {_variable(name): value for name, value in held["x-settings"].items() if not PLACE.fullmatch(name)}
    replicas = sum(name.startswith("app_cp_") for name in held["services"])
    return {
        "version": service["labels"].get("io.holdfast.version", ""),
        "image": service["image"],
        "tfstate": "TFSTATE" in held["x-settings"],
        "settings": settings | {"app_replicas": replicas, "app_cpus": limits["cpus"], "app_memory_limit": limits["memory"]},
    }


class FilterModule:
    """Ansible's way to find the filter."""

    def filters(self) -> dict[str, object]:
        return {"app_version": app_version}
