#!/usr/bin/python
"""A host's data format: read it, raise it, and refuse an image that is too old for it.

The format is in /etc/holdfast/data_format. Without that file it is 1. It is never lowered.
An image declares the highest format that it supports in the label io.holdfast.data-format. Without the label it
supports 1.

Returns:
    format (int): The format that the host's app instances are given.
    stored (int): The same, or higher if a node has data of a higher format.
    deployed (bool): Whether the service was ever configured here.
    recovering (bool): Whether runbooks/recover.yml is rebuilding the host.
    obstacles (list, with survey): Why the host cannot switch to format 2.
    pending (list, with survey): What has not finished switching.
"""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "at_least": {"type": "int", "default": 1},  # raise the host's format to this
    "image": {"default": ""},  # fail if the host has this service image and it is too old
    # names of tokens with prefixes, which older images cannot load
    "limited_clients": {"type": "list", "elements": "str", "default": []},
    # the state backend is on, so the image needs the label io.holdfast.tfstate
    "tfstate": {"type": "bool", "default": False},
    "nodes": {"type": "list", "elements": "str", "default": []},  # the host's Redis nodes
    "survey": {"type": "bool", "default": False},  # also inspect the containers, ACLs and edge
}

FORMAT_FILE = Path("/etc/holdfast/data_format")
COMPOSE_FILE = Path("/opt/holdfast/app.yaml")
#: The empty Compose file that role docker_engine creates on a new host.
PLACEHOLDER = b"services: {}\n"
RECOVERY_FILE = Path("/etc/holdfast/recovery.json")
EDGE_FILE = Path("/etc/holdfast/edge/haproxy.cfg")
LABEL = "io.holdfast.data-format"
LIVENESS = r"exec 3<>/dev/tcp/127.0.0.1/8000 && printf 'GET /health/live HTTP/1.0\r\n\r\n' >&3 && timeout 5 cat <&3"


def docker(*arguments: str) -> str | None:
    """The output, or None if the command fails or hangs."""
    try:
        done = subprocess.run(["docker", *arguments], capture_output=True, text=True, timeout=20)
    except (OSError, subprocess.TimeoutExpired):
        return None
    return done.stdout.strip() if done.returncode == 0 else None


def redis(node: str, *command: str) -> str | None:
    return docker("exec", node, "timeout", "5", "redis-cli", "-e", "--raw", *command)


def index_mark(node: str) -> str:
    """The key index's state: `complete` once keys can be listed.

    Only format 2 sets it, and backups and replicas carry it.
    """
    return redis(node, "hget", "holdfast:cp", "index") or ""


def refusal(image: str, current: int, limited_clients: list[str], tfstate: bool = False) -> str:
    labels = docker("image", "inspect", "--format", "{{json .Config.Labels}}", image)
    if labels is None:  # not pulled yet; callers check again after pulling
        return ""
    supported = int(found[1]) if (found := re.search(rf'"{re.escape(LABEL)}": ?"(\d+)"', labels)) else 1
    if supported < current:
        return (
            f"The image {image} is too old for this deployment: it supports data format {supported}, "
            f"and would corrupt data of format {current}. "
            "Choose a newer version from versions.lock.yml, or build one with `holdfast-deploy images -i INVENTORY`."
        )
    if supported < 2 and limited_clients:
        return (
            f"The image {image} cannot limit tokens to prefixes, and would not start with the tokens "
            f"{', '.join(limited_clients)}. Choose a newer version, "
            "or first run `holdfast-deploy token revoke NAME -i INVENTORY` for each."
        )
    if tfstate and '"io.holdfast.tfstate"' not in labels:
        return (
            f"The image {image} has no state backend, but app_tfstate is true: OpenTofu and Terraform would lose "
            "access to their states. Choose a newer version, "
            "or move the states elsewhere and set app_tfstate to false."
        )
    return ""


def survey(nodes: list[str]) -> dict[str, list[str]]:
    """Returns what prevents a switch to format 2 (`obstacles`), and what has not finished switching (`pending`).

    Stopped containers are checked too, because a reboot or a failover would start them.
    """
    ours = ["--filter=label=com.docker.compose.project=holdfast", "--filter=label=com.docker.compose.oneoff=False"]
    listed = docker("ps", "--all", *ours, f'--format={{{{.Names}}}} {{{{.Label "{LABEL}"}}}}') or ""
    supported = {name: int(label or 1) for name, _, label in (line.partition(" ") for line in listed.splitlines())}
    instances = sorted(name for name in supported if name.startswith("app_"))
    obstacles = [
        f"{name} runs an older image"
        for name in sorted(supported)
        if name.startswith(("app_", "backup_")) and supported[name] < 2
    ]
    if not instances:
        obstacles.append("no app instance was found")
    if not EDGE_FILE.exists() or "/v1/kv" not in EDGE_FILE.read_text():
        obstacles.append("the edge does not forward /v1/kv")
    health = {name: docker("exec", name, "bash", "-c", LIVENESS) or "" for name in instances}
    pending = [
        f"{name} does not report format 2" for name in instances if not re.search(r'"data_format": ?2\b', health[name])
    ]
    for node in nodes:
        allowed = redis(node, "acl", "dryrun", "service", "zadd", "holdfast:index:cp", "0", "key")
        if allowed != "OK":
            obstacles.append(f"{node} does not answer" if allowed is None else f"{node} has an older ACL")
        if not (redis(node, "role") or "").startswith("slave") and index_mark(node) != "complete":
            pending.append(f"{node} is still indexing its keys")
    return {"obstacles": obstacles, "pending": pending}


def write(number: int) -> None:
    draft = FORMAT_FILE.with_suffix(".new")
    draft.parent.mkdir(mode=0o755, exist_ok=True)
    with draft.open("w") as file:
        file.write(f"{number}\n")
        file.flush()
        os.fsync(file.fileno())
    draft.replace(FORMAT_FILE)


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    given = module.params
    text = FORMAT_FILE.read_text(errors="replace").strip() if FORMAT_FILE.exists() else "1"
    if not re.fullmatch("[1-9]", text):
        module.fail_json(
            msg=f"{FORMAT_FILE} does not contain a format's number. Copy the file from another zone's host."
        )
    current = max(int(text), given["at_least"])
    if given["image"] and (reason := refusal(given["image"], current, given["limited_clients"], given["tfstate"])):
        module.fail_json(msg=reason)
    if current > int(text) and not module.check_mode:
        write(current)
    module.exit_json(
        changed=current > int(text),
        format=current,
        stored=2 if current == 1 and any(map(index_mark, given["nodes"])) else current,
        deployed=COMPOSE_FILE.exists() and COMPOSE_FILE.read_bytes() != PLACEHOLDER,
        recovering=RECOVERY_FILE.exists(),
        **(survey(given["nodes"]) if given["survey"] else {}),
    )


if __name__ == "__main__":
    main()
