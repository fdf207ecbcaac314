#!/usr/bin/python
"""Writes a host's client tokens, and confirms that its running app instances use them.

An instance uses the file if it started after the last change, or if its metrics report the file's digest. Images before
0.4.0 report no digest and never reload, so they need a restart. Stopped instances read the file when they start.

A confirmation is recorded as a metric of the host, so that the alert TokensOutdated works with any image.

Returns:
    confirmed (bool): Whether these tokens are written and confirmed.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from pathlib import Path

from ansible.module_utils import holdfast_textfile as textfile
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.holdfast_host import containers, output, text

ARGUMENT_SPEC = {
    "content": {"type": "str", "required": True, "no_log": True},  # the secret api_tokens
    # `written` writes the file. `reloaded` also waits for the instances that reload.
    # `applied` follows either: it waits too and restarts the other instances, but never writes the file.
    "state": {"type": "str", "choices": ["written", "reloaded", "applied"], "required": True},
}

FILE = Path("/etc/holdfast/app/secrets/api_tokens")
METRIC_FILE = Path("/var/lib/prometheus/node-exporter/holdfast_tokens.prom")
METRIC = "holdfast_tokens_changed_timestamp_seconds"
SCRAPE = r"exec 3<>/dev/tcp/127.0.0.1/8000 && printf 'GET /metrics HTTP/1.0\r\n\r\n' >&3 && timeout 5 cat <&3"
#: The service's RELOAD_SEC. A scrape reaches one worker; after this long, the others use the new file too.
RELOAD_SECONDS = 1
ANSWER_SECONDS, START_SECONDS = 15, 60


class Failure(Exception):
    """The reason why the host may still use other tokens."""


def docker(*arguments: str, seconds: int = 20) -> str:
    try:
        done = subprocess.run(["docker", *arguments], capture_output=True, text=True, timeout=seconds)
    except subprocess.TimeoutExpired:
        raise Failure(f"`docker {arguments[0]}` timed out. See `systemctl status docker`") from None
    if done.returncode:
        raise Failure(f"`docker {arguments[0]}` failed: {done.stderr.strip()}")
    return done.stdout


def check_deployed_service(content: str) -> None:
    """Checks the containers, because the inventory's image may not be deployed yet."""
    if not FILE.parent.is_dir():
        raise Failure("the service is not deployed there. Run `holdfast-deploy site -i INVENTORY`")
    if limited := [token["name"] for token in json.loads(content) if "prefixes" in token]:
        for name, container in containers("app_cp_1", "app_replicate").items():  # a rollout's first and last
            if "io.holdfast.data-format" not in container["Config"]["Labels"]:
                raise Failure(f"{name} is too old for tokens with prefixes. Upgrade it, or revoke {', '.join(limited)}")


def is_written(content: str) -> bool:
    if text(FILE) != content:
        return False
    found = FILE.stat()
    return (found.st_uid, found.st_mode & 0o777) == (FILE.parent.stat().st_uid, 0o400)


def write(content: str) -> None:
    """Replaces the file atomically and durably: a power cut must not bring back a revoked token."""
    draft = FILE.with_name(f".{FILE.name}.new")
    draft.unlink(missing_ok=True)
    with draft.open("w", encoding="utf-8") as file:
        os.fchmod(file.fileno(), 0o400)
        os.fchown(file.fileno(), FILE.parent.stat().st_uid, -1)
        file.write(content)
        file.flush()
        os.fsync(file.fileno())
    draft.replace(FILE)
    directory = os.open(FILE.parent, os.O_RDONLY)
    try:
        os.fsync(directory)
    finally:
        os.close(directory)


def started_before_change() -> list[str]:
    """The running instances that may have read an earlier file."""
    names = re.findall(r"(?m)^app_[ca]p_\d+$", docker("ps", "--format={{.Names}}"))
    states = [each["State"] for each in json.loads(docker("container", "inspect", *names))] if names else []
    return sorted(
        name
        for name, state in zip(names, states, strict=True)
        if not state["Restarting"] and datetime.fromisoformat(state["StartedAt"]).timestamp() < FILE.stat().st_ctime
    )


def reported_digest(name: str, seconds: int = ANSWER_SECONDS) -> str | None:
    """The digest of the instance's tokens: empty if its image does not reload, None if it does not answer."""
    deadline = time.monotonic() + seconds
    while "app_requests_total" not in (metrics := output("docker", "exec", name, "bash", "-c", SCRAPE)):
        if time.monotonic() > deadline:
            return None
        time.sleep(0.5)
    return found[1] if (found := re.search(r'(?m)^holdfast_tokens_info\{digest="(\w+)"', metrics)) else ""


def restart(name: str) -> None:
    docker("restart", name, seconds=700)  # it drains first, for up to 600 s
    if reported_digest(name, START_SECONDS) is None:
        raise Failure(f"{name} does not answer after its restart. See `docker logs {name}`")


def confirm(digest: str, may_restart: bool) -> list[str]:
    """Returns the instances that need a restart, or that got one."""
    if not (names := started_before_change()):
        return []
    time.sleep(RELOAD_SECONDS)
    with ThreadPoolExecutor() as pool:
        reported = dict(zip(names, pool.map(reported_digest, names), strict=True))
    old = [name for name in names if reported[name] == ""]
    if old and not may_restart:
        return old
    # One at a time, so that no two swap addresses. The modes alternate, which gives the edge time to see each return.
    for name in sorted(old, key=lambda name: name.rpartition("_")[2]):
        restart(name)
    if failed := [name for name in names if reported[name] not in ("", digest)]:
        raise Failure(f"{', '.join(failed)} did not report the new tokens. See `docker logs {failed[0]}`")
    return old


def metric(digest: str) -> str:
    header = textfile.header(METRIC, "When the tokens that this host's instances last confirmed were written.")
    return str(header + textfile.sample(METRIC, FILE.stat().st_mtime, digest=digest))


def act(content: str, state: str, check: bool) -> dict[str, bool]:
    digest = hashlib.sha256(content.strip().encode()).hexdigest()[:12]
    if state == "reloaded":
        check_deployed_service(content)
    changed = not is_written(content)
    if changed and state == "applied":
        raise Failure("another run has replaced them. Update your checkout, then repeat the command")
    if changed and not check:
        write(content)
    recorded = not changed and text(METRIC_FILE) == metric(digest)
    if check or state == "written":
        return {"changed": changed, "confirmed": recorded}
    old = confirm(digest, may_restart=state == "applied")
    if old and state == "reloaded":
        return {"changed": changed, "confirmed": False}
    if not recorded:
        textfile.write(METRIC_FILE, metric(digest))
    return {"changed": changed or bool(old), "confirmed": True}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    os.umask(0o022)  # the exporter must be able to enter a directory that is created for the metric
    try:
        module.exit_json(**act(module.params["content"], module.params["state"], module.check_mode))
    except (Failure, OSError) as error:
        module.fail_json(msg=f"Cannot apply the tokens to this host: {error}.")


if __name__ == "__main__":
    main()
