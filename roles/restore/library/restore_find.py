#!/usr/bin/python
"""Selects the backup to restore for each node, and checks that it can be restored.

Changes nothing on the node. Takes a fresh backup if the target time is after the newest one; in check mode it only
reports that. Of a backup in the repository only the list of its files is read, into a directory that is removed again.

Returns:
    found (list): For each node: node, source (host, repository, nothing), snapshot and its store, moment, bytes,
        region_epoch, needed_bytes, free_bytes, fresh_backup, and files (patterns below the store that match what this
        restore reads).
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ansible.module_utils.basic import AnsibleModule

if TYPE_CHECKING:  # hosts do not have this package
    from holdfast_ops.restore.download import RestoreSource

ARGUMENT_SPEC = {
    "nodes": {"type": "list", "elements": "str", "required": True},  # names of the nodes
    # a time such as 2026-05-01T10:14:59Z, newest, or nothing for an empty node
    "to": {"type": "str", "required": True},
    "source": {"type": "str", "choices": ["host", "repository"], "required": True},  # where to look first
    "data": {"type": "path", "required": True},  # directory with the nodes' data directories
    "store": {"type": "path", "required": True},  # directory with the nodes' backups
    "place": {"type": "path", "required": True},  # where the restored files will be made
    "records": {"type": "path", "default": "/etc/holdfast/redis"},  # where the hosts' records of their nodes are
    "container": {"type": "list", "elements": "str", "required": True},  # options of the container that runs holdfast
    "image": {"type": "str", "required": True},  # the service's image
    "restic": {"type": "list", "elements": "str", "required": True},  # how restic is called
}

OWNER = 10002
#: The same disk space margin as in `holdfast backup restore`.
SPARE_SHARE, SPARE_BYTES = 0.1, 16 * 1024 * 1024
#: restic's exit codes.
NO_REPOSITORY, WRONG_PASSWORD = 10, 12
#: Two attempts: `systemctl start` may join a running backup that read the node before the target time.
FRESH_BACKUPS = 2


#: The result for to=nothing, which restores an empty node.
NOTHING: RestoreSource = {
    "source": "nothing",
    "snapshot": "",
    "store": "",
    "moment": "",
    "bytes": 0,
    "region_epoch": 0,
    "copied_bytes": 0,
}


class Refused(Exception):
    def __init__(self, cause: str, fix: str) -> None:
        super().__init__(f"{cause}. Nothing was changed. Fix: {fix}.")
        self.fix = fix


class TooRecent(Refused):
    """The target time is in the past, but after the newest backup."""


def run(command: list[str]) -> subprocess.CompletedProcess[str]:
    try:
        return subprocess.run(command, capture_output=True, text=True, check=False, cwd="/")
    except FileNotFoundError:
        raise Refused(f"{command[0]} is not installed", "run playbooks/site.yml, and playbooks/backup.yml") from None


def cause_and_fix(done: subprocess.CompletedProcess[str]) -> tuple[str, str]:
    """The cause and fix from the command's JSON output, or else its last three lines and a generic fix."""
    for line in reversed(done.stdout.splitlines()):
        if line.startswith("{"):
            result = json.loads(line)
            if "why" in result:
                return result["why"], result.get("cure", "see its log")
    lines = [line for line in f"{done.stdout}\n{done.stderr}".splitlines() if line.strip()]
    return " / ".join(
        lines[-3:]
    ) or f"it exited with {done.returncode} and no output", "resolve that error and run again"


def is_running(container: str) -> bool:
    return run(["docker", "inspect", "--format", "{{.State.Status}}", container]).stdout.strip() == "running"


def check_node(wanted: dict[str, Any]) -> None:
    """Raises Refused unless the node has a container here, is a primary, and is not already being restored."""
    node = wanted["node"]
    if run(["docker", "inspect", "--format", "{{.State.Status}}", node]).returncode != 0:
        fix = (
            f'run playbooks/zones.yml with --limit HOST and -e \'{{"redis_node_replace_lost": '
            f'["{node}"]}}\', then run again'
        )
        raise Refused(f"{node} has no container on this host", fix)
    role_file = Path(wanted["records"]) / node / "role"
    if role_file.exists() and role_file.read_text().strip() == "replica":
        raise Refused(f"{node} is a replica of the other region", "resync it with runbooks/dr_follow.yml")
    lock = Path(wanted["place"]) / f".{node}.restore.lock"
    if lock.exists():
        with lock.open() as held:
            try:
                fcntl.flock(held, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except OSError:
                raise Refused(f"another restore of {node} is running", "wait for it to finish") from None


def seconds(stamp: str) -> float:
    """Parses a target time or a restic timestamp (up to nanoseconds) as Unix time."""
    return datetime.fromisoformat(re.sub(r"(\.\d{1,6})\d*", r"\1", stamp)).timestamp()


def format_time(stamp: str) -> str:
    return datetime.fromtimestamp(seconds(stamp), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def choose(snapshots: list[dict[str, Any]], to: str) -> list[dict[str, Any]]:
    """The candidate snapshots, best first.

    Prefers the second one after ``to``, because the first may hold older data.
    """
    ordered = sorted(snapshots, key=lambda snapshot: seconds(snapshot["time"]))
    if to == "newest":
        return ordered[-1:]
    later = [snapshot for snapshot in ordered if seconds(snapshot["time"]) > seconds(to)]
    return [*later[1:2], *later[:1]]


class Find:
    def __init__(self, wanted: dict[str, Any], check_mode: bool) -> None:
        self.wanted, self.node, self.to, self.check_mode = wanted, wanted["node"], wanted["to"], check_mode
        self.store = Path(wanted["store"]) / self.node
        self.on_host = wanted["source"] == "host" and any((self.store / "sets").glob("[0-9]*.json"))

    def search(self) -> RestoreSource:
        """The node's entry for the result `found`. Raises Refused."""
        check_node(self.wanted)
        found: RestoreSource = {"node": self.node, "fresh_backup": False, **NOTHING}
        if self.to != "nothing":
            found |= self.covering()
        needed = int(found["bytes"] * (1 + SPARE_SHARE)) + SPARE_BYTES + found["copied_bytes"]
        return found | {"needed_bytes": needed, "free_bytes": shutil.disk_usage(self.wanted["data"]).free}

    def covering(self) -> RestoreSource:
        """The backup that covers the target time. Takes a fresh one if necessary."""
        for taken in range(FRESH_BACKUPS):
            try:
                return self.existing() | {"fresh_backup": taken > 0}
            except TooRecent as refusal:
                self.back_up(otherwise=refusal.fix)
                if self.check_mode:  # no backup was taken, so estimate size and epoch from the newest one
                    newest = Find(self.wanted | {"to": "newest"}, check_mode=True).existing()
                    return {**newest, "moment": self.to, "fresh_backup": True}
        return self.existing() | {"fresh_backup": True}

    def existing(self) -> RestoreSource:
        if self.on_host:
            return {"source": "host", "store": str(self.store), **self.plan(self.store, self.store)}
        return {"source": "repository", **self.from_repository()}

    def refusal(self, newest: float) -> type[Refused]:
        """TooRecent if a fresh backup would help, otherwise Refused. The existing backups end at ``newest``."""
        return TooRecent if self.to != "newest" and newest < seconds(self.to) <= time.time() else Refused

    def back_up(self, otherwise: str) -> None:
        """Takes a fresh backup of the node. In check mode, only checks that one could be taken."""
        unit = ["systemctl", "start", f"holdfast-backup@{self.node}"]
        # The unit also uploads, which can block for hours. A restore from the local store only needs to collect.
        collect = ["docker", "exec", f"backup_{self.node}", "holdfast", "backup", "collect", self.node]
        collect += ["--data", f"{self.wanted['data']}/{self.node}", "--store", str(self.store)]
        if stopped := [name for name in (self.node, f"backup_{self.node}") if not is_running(name)]:
            reason, command = (
                f"{' and '.join(stopped)} is not running",
                f"docker start {' '.join(stopped)} && {' '.join(unit)}",
            )
        elif not self.check_mode and (done := run(collect if self.on_host else unit)).returncode != 0:
            reason, command = cause_and_fix(done)[0], " ".join(unit)
        else:
            return
        raise Refused(
            f"{self.to} is after the newest backup of {self.node}, and a fresh one cannot be taken: {reason}",
            f"on this host run `{command}`, then run this again; or {otherwise}",
        )

    def plan(self, store: Path, mounted: Path) -> RestoreSource:
        """Runs `holdfast backup plan` in a container that mounts ``mounted``, which must contain ``store``."""
        command = [
            "docker",
            "run",
            "--rm",
            *self.wanted["container"],
            f"--volume={mounted}:{mounted}:ro",
            self.wanted["image"],
        ]
        done = run([*command, "backup", "plan", "--store", str(store), "--to", self.to])
        if done.returncode != 0:
            raise self.refusal(newest_set(store))(*cause_and_fix(done))
        result = json.loads(done.stdout.splitlines()[-1])
        names = [result["base"], *(f"{part['incr']}.*" for part in result["files"])]
        files = ["sets", *(f"files/{result['line']}/{name}" for name in names if name)]
        return {
            "moment": result["moment"],
            "bytes": result["bytes"],
            "region_epoch": region_epoch(store, result["moment"]),
            "files": files,
        }

    def restic(self, *arguments: str) -> str:
        done = run([*self.wanted["restic"], *arguments])
        if done.returncode == WRONG_PASSWORD or "wrong password" in done.stderr:
            fix = (
                "set backup_repository_password to the repository's original password (kept off-site) and run "
                "playbooks/backup.yml"
            )
            raise Refused("the repository's password on this host is wrong", fix)
        if done.returncode == NO_REPOSITORY:
            raise Refused(
                "this host has no repository yet", "run playbooks/backup.yml; there is nothing to restore from"
            )
        if done.returncode != 0:
            raise Refused(
                f"the repository cannot be read: {cause_and_fix(done)[0]}",
                "check the server named in backup_repository",
            )
        return done.stdout

    def from_repository(self) -> RestoreSource:
        # The absolute paths in the command are the restic wrapper and its credentials.
        if not all(os.path.exists(word) for word in self.wanted["restic"] if word.startswith("/")):
            raise Refused(
                f"there is no backup of {self.node} here, and no access to the repository",
                "run playbooks/backup.yml; or refill the node from its peers with -e to=nothing",
            )
        snapshots = json.loads(self.restic("snapshots", "--json", "--tag", self.node) or "[]")
        if not snapshots:
            raise Refused(
                f"there is no backup of {self.node} in this host's repository",
                "refill the node from its peers with -e to=nothing",
            )
        newest = max((snapshot["time"] for snapshot in snapshots), key=seconds)
        if not (candidates := choose(snapshots, self.to)):
            raise self.refusal(seconds(newest) - 1)(
                f"{self.to} is after the newest backup ({format_time(newest)})", "choose an earlier time, or newest"
            )
        refusal: Refused | None = None
        for snapshot in candidates:
            store = os.path.commonpath(snapshot["paths"])
            with scratch() as directory:
                self.restic("restore", snapshot["id"], "--include", f"{store}/sets", "--target", str(directory))
                run(["chown", "-R", f"{OWNER}:{OWNER}", str(directory)])
                try:
                    planned = self.plan(Path(f"{directory}{store}"), directory)
                except Refused as error:
                    refusal = refusal or error
                    continue
            copied = snapshot.get("summary", {}).get("total_bytes_processed", 2 * planned["bytes"])
            return {"snapshot": snapshot["id"], "store": store, "copied_bytes": copied, **planned}
        assert refusal  # noqa: S101 - narrows the type
        raise refusal


def sets(store: Path) -> Iterator[dict[str, Any]]:
    """The metadata of each readable backup set, oldest first."""
    for path in sorted((store / "sets").glob("[0-9]*.json")):
        with contextlib.suppress(ValueError, IndexError):
            yield json.loads(path.read_text().splitlines()[1])


def newest_set(store: Path) -> float:
    return max((backup.get("moment", 0) for backup in sets(store)), default=0)


def region_epoch(store: Path, timestamp: str) -> int:
    """The region epoch of the first backup at or after that time, or 0 if unknown."""
    for backup in sets(store):
        with contextlib.suppress(ValueError, KeyError, TypeError):
            if backup["moment"] >= seconds(timestamp):
                return int(backup["facts"]["guard"]["region_epoch"])
    return 0


@contextlib.contextmanager
def scratch() -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="holdfast-restore-") as directory:
        yield Path(directory)


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    with ThreadPoolExecutor(max_workers=3) as pool:  # most of the time goes into round trips to the repository
        searches = {
            node: pool.submit(Find(module.params | {"node": node}, module.check_mode).search)
            for node in module.params["nodes"]
        }
    if refusals := [
        f"{node}: {search.exception()}" for node, search in searches.items() if isinstance(search.exception(), Refused)
    ]:
        module.fail_json(msg=" ".join(refusals))
    found = [search.result() for search in searches.values()]
    module.exit_json(changed=any(backup["fresh_backup"] for backup in found), found=found)


if __name__ == "__main__":
    main()
