#!/usr/bin/python
"""What there is to restore for each node, and whether it can be. Takes a fresh backup for a time that the backups do not reach yet."""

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
from typing import Any

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: restore_find
short_description: Finds the backup of a node for a moment, on its host or in the repository
description: >-
  Changes nothing on the node. Takes a fresh backup if the moment is after the newest one; in check mode it only reports that.
  Of a backup in the repository only the list of its files is read, into a directory that is removed again.
options:
  nodes: {type: list, elements: str, required: true, description: Names of the nodes.}
  to: {type: str, required: true, description: "A moment as 2026-05-01T10:14:59Z, newest, or nothing for an empty node."}
  source: {type: str, choices: [host, repository], required: true, description: Where to look first.}
  data: {type: path, required: true, description: Directory with the nodes' data directories.}
  store: {type: path, required: true, description: Directory with the nodes' backups.}
  place: {type: path, required: true, description: Where the restored files will be made.}
  records: {type: path, default: /etc/holdfast/redis, description: Where the hosts' records of their nodes are.}
  container: {type: list, elements: str, required: true, description: Options of the container that runs holdfast.}
  image: {type: str, required: true, description: The service's image.}
  restic: {type: list, elements: str, required: true, description: How restic is called.}
author: Holdfast
"""
EXAMPLES = "- restore_find: {nodes: [db_g1], to: newest, source: host, data: /srv/holdfast/redis, ...}"
RETURN = """
found:
  type: list
  returned: success
  description: >-
    For each node:
    node, source (host, repository, nothing), snapshot and its store, moment, bytes, region_epoch, needed_bytes, free_bytes, fresh_backup,
    and files (patterns below the store that match what this restore reads).
"""

OWNER = 10002
#: As `holdfast backup restore` reckons.
SPARE_SHARE, SPARE_BYTES = 0.1, 16 * 1024 * 1024
#: restic's exit codes.
NO_REPOSITORY, WRONG_PASSWORD = 10, 12
#: `systemctl start` joins a backup that is under way, which may have read the node before the moment; the next one has not.
FRESH_BACKUPS = 2


#: What a restore of nothing needs.
NOTHING = {"source": "nothing", "snapshot": "", "store": "", "moment": "", "bytes": 0, "region_epoch": 0, "copied_bytes": 0}


class Refused(Exception):
    def __init__(self, cause: str, cure: str) -> None:
        super().__init__(f"{cause}. Nothing was changed. Fix: {cure}.")
        self.cure = cure


class TooRecent(Refused):
    """The moment is past, but after the newest backup."""


def run(command: list[str]) -> subprocess.CompletedProcess[str]:
    try:
        return subprocess.run(command, capture_output=True, text=True, check=False, cwd="/")
    except FileNotFoundError:
        raise Refused(f"{command[0]} is not installed", "run playbooks/site.yml, and playbooks/backup.yml") from None


def last_words(done: subprocess.CompletedProcess[str]) -> tuple[str, str]:
    """Cause and cure, if it told them in a line of JSON."""
    for line in reversed(done.stdout.splitlines()):
        if line.startswith("{"):
            told = json.loads(line)
            if "why" in told:
                return told["why"], told.get("cure", "see its log")
    lines = [line for line in f"{done.stdout}\n{done.stderr}".splitlines() if line.strip()]
    return " / ".join(lines[-3:]) or f"it exited with {done.returncode} and no output", "resolve that error and run again"


def is_running(container: str) -> bool:
    return run(["docker", "inspect", "--format", "{{.State.Status}}", container]).stdout.strip() == "running"


def check_node(wanted: dict[str, Any]) -> None:
    """The node has run here, plays the part of a primary, and nobody else restores it."""
    node = wanted["node"]
    if run(["docker", "inspect", "--format", "{{.State.Status}}", node]).returncode != 0:
        cure = f'run playbooks/zones.yml with --limit HOST and -e \'{{"redis_node_replace_lost": ["{node}"]}}\', then run again'
        raise Refused(f"{node} has no container on this host", cure)
    part = Path(wanted["records"]) / node / "role"
    if part.exists() and part.read_text().strip() == "replica":
        raise Refused(f"{node} is a replica of the other region", "resync it with runbooks/dr_follow.yml")
    lock = Path(wanted["place"]) / f".{node}.restore.lock"
    if lock.exists():
        with lock.open() as held:
            try:
                fcntl.flock(held, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except OSError:
                raise Refused(f"another restore of {node} is running", "wait for it to finish") from None


def seconds(stamp: str) -> float:
    """Of restic's times, which have up to nine digits of a second, and of moments."""
    return datetime.fromisoformat(re.sub(r"(\.\d{1,6})\d*", r"\1", stamp)).timestamp()


def shown(stamp: str) -> str:
    return datetime.fromtimestamp(seconds(stamp), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def choose(snapshots: list[dict[str, Any]], to: str) -> list[dict[str, Any]]:
    """The copies worth a look, the best first: for a moment the second one made after it, as the first may have been collected before."""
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

    def look(self) -> dict[str, Any]:
        """Raises Refused."""
        check_node(self.wanted)
        found: dict[str, Any] = {"node": self.node, "fresh_backup": False, **NOTHING}
        if self.to != "nothing":
            found |= self.covering()
        needed = int(found["bytes"] * (1 + SPARE_SHARE)) + SPARE_BYTES + found["copied_bytes"]
        return found | {"needed_bytes": needed, "free_bytes": shutil.disk_usage(self.wanted["data"]).free}

    def covering(self) -> dict[str, Any]:
        """The backup that holds the moment; a fresh one if need be."""
        for taken in range(FRESH_BACKUPS):
            try:
                return self.existing() | {"fresh_backup": taken > 0}
            except TooRecent as refusal:
                self.back_up(otherwise=refusal.cure)
                if self.check_mode:  # the newest backup stands in for its size and epoch
                    newest = Find(self.wanted | {"to": "newest"}, check_mode=True).existing()
                    return newest | {"moment": self.to, "fresh_backup": True}
        return self.existing() | {"fresh_backup": True}

    def existing(self) -> dict[str, Any]:
        if self.on_host:
            return {"source": "host", "store": str(self.store), **self.plan(self.store, self.store)}
        return {"source": "repository", **self.from_repository()}

    def refusal(self, newest: float) -> type[Refused]:
        """Whether a fresh backup would help, where the backups reach until ``newest``."""
        return TooRecent if self.to != "newest" and newest < seconds(self.to) <= time.time() else Refused

    def back_up(self, otherwise: str) -> None:
        """In check mode it only checks that a backup could be taken."""
        unit = ["systemctl", "start", f"holdfast-backup@{self.node}"]
        # The unit also uploads, and may wait hours for the repository: a restore from the host's own store does without.
        collect = ["docker", "exec", f"backup_{self.node}", "holdfast", "backup", "collect", self.node]
        collect += ["--data", f"{self.wanted['data']}/{self.node}", "--store", str(self.store)]
        if stopped := [name for name in (self.node, f"backup_{self.node}") if not is_running(name)]:
            why, command = f"{' and '.join(stopped)} is not running", f"docker start {' '.join(stopped)} && {' '.join(unit)}"
        elif not self.check_mode and (done := run(collect if self.on_host else unit)).returncode != 0:
            why, command = last_words(done)[0], " ".join(unit)
        else:
            return
        raise Refused(
            f"{self.to} is after the newest backup of {self.node}, and a fresh one cannot be taken: {why}",
            f"on this host run `{command}`, then run this again; or {otherwise}",
        )

    def plan(self, store: Path, mounted: Path) -> dict[str, Any]:
        """``store``: as the container sees it below ``mounted``."""
        command = ["docker", "run", "--rm", *self.wanted["container"], f"--volume={mounted}:{mounted}:ro", self.wanted["image"]]
        done = run([*command, "backup", "plan", "--store", str(store), "--to", self.to])
        if done.returncode != 0:
            raise self.refusal(newest_set(store))(*last_words(done))
        told = json.loads(done.stdout.splitlines()[-1])
        names = [told["base"], *(f"{part['incr']}.*" for part in told["files"])]
        files = ["sets", *(f"files/{told['line']}/{name}" for name in names if name)]
        return {"moment": told["moment"], "bytes": told["bytes"], "region_epoch": region_epoch(store, told["moment"]), "files": files}

    def restic(self, *arguments: str) -> str:
        done = run([*self.wanted["restic"], *arguments])
        if done.returncode == WRONG_PASSWORD or "wrong password" in done.stderr:
            cure = "set backup_repository_password to the repository's original password (kept off-site) and run playbooks/backup.yml"
            raise Refused("the repository's password on this host is wrong", cure)
        if done.returncode == NO_REPOSITORY:
            raise Refused("this host has no repository yet", "run playbooks/backup.yml; there is nothing to restore from")
        if done.returncode != 0:
            raise Refused(f"the repository cannot be read: {last_words(done)[0]}", "check the server named in backup_repository")
        return done.stdout

    def from_repository(self) -> dict[str, Any]:
        # The program that starts restic, and what it knows of the repository.
        if not all(os.path.exists(word) for word in self.wanted["restic"] if word.startswith("/")):
            raise Refused(
                f"there is no backup of {self.node} here, and no access to the repository",
                "run playbooks/backup.yml; or refill the node from its peers with -e to=nothing",
            )
        snapshots = json.loads(self.restic("snapshots", "--json", "--tag", self.node) or "[]")
        if not snapshots:
            raise Refused(
                f"there is no backup of {self.node} in this host's repository", "refill the node from its peers with -e to=nothing"
            )
        newest = max((snapshot["time"] for snapshot in snapshots), key=seconds)
        if not (candidates := choose(snapshots, self.to)):
            raise self.refusal(seconds(newest) - 1)(
                f"{self.to} is after the newest backup ({shown(newest)})", "choose an earlier time, or newest"
            )
        refusal: Refused | None = None
        for snapshot in candidates:
            store = os.path.commonpath(snapshot["paths"])
            with scratch() as place:
                self.restic("restore", snapshot["id"], "--include", f"{store}/sets", "--target", str(place))
                run(["chown", "-R", f"{OWNER}:{OWNER}", str(place)])
                try:
                    planned = self.plan(Path(f"{place}{store}"), place)
                except Refused as why:
                    refusal = refusal or why
                    continue
            copied = snapshot.get("summary", {}).get("total_bytes_processed", 2 * planned["bytes"])
            return {"snapshot": snapshot["id"], "store": store, "copied_bytes": copied, **planned}
        assert refusal
        raise refusal


def sets(store: Path) -> Iterator[dict[str, Any]]:
    """What each readable backup says of itself, oldest first."""
    for path in sorted((store / "sets").glob("[0-9]*.json")):
        with contextlib.suppress(ValueError, IndexError):
            yield json.loads(path.read_text().splitlines()[1])


def newest_set(store: Path) -> float:
    return max((made.get("moment", 0) for made in sets(store)), default=0)


def region_epoch(store: Path, moment: str) -> int:
    """What the first backup that was made at that moment or later says; 0 if it does not."""
    for made in sets(store):
        with contextlib.suppress(ValueError, KeyError, TypeError):
            if made["moment"] >= seconds(moment):
                return int(made["facts"]["guard"]["region_epoch"])
    return 0


@contextlib.contextmanager
def scratch() -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="holdfast-restore-") as place:
        yield Path(place)


def main() -> None:
    texts = {name: {"type": "str", "required": True} for name in ("to", "image")}
    paths = {name: {"type": "path", "required": True} for name in ("data", "store", "place")}
    lists = {name: {"type": "list", "elements": "str", "required": True} for name in ("nodes", "container", "restic")}
    source = {"source": {"type": "str", "choices": ["host", "repository"], "required": True}}
    records = {"records": {"type": "path", "default": "/etc/holdfast/redis"}}
    module = AnsibleModule(argument_spec={**texts, **paths, **lists, **source, **records}, supports_check_mode=True)
    with ThreadPoolExecutor(max_workers=3) as pool:  # most of the time goes into round trips to the repository
        searches = {node: pool.submit(Find(module.params | {"node": node}, module.check_mode).look) for node in module.params["nodes"]}
    if refusals := [f"{node}: {search.exception()}" for node, search in searches.items() if isinstance(search.exception(), Refused)]:
        module.fail_json(msg=" ".join(refusals))
    found = [search.result() for search in searches.values()]
    module.exit_json(changed=any(backup["fresh_backup"] for backup in found), found=found)


if __name__ == "__main__":
    main()
