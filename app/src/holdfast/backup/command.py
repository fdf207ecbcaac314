"""The `holdfast backup` subcommands. They print JSON lines, and ``errors.Code`` lists the exit codes."""

from __future__ import annotations

import argparse
import errno
import fcntl
import json
import os
import secrets
import signal
import sys
import time
from collections.abc import Callable
from dataclasses import asdict
from pathlib import Path
from typing import Any

from .. import moments, settings
from ..errors import SettingsError
from ..telemetry import logs
from . import census, compare, extract, prune, restore, verify
from . import plan as backup_plan
from . import sets as backup_sets
from .aof_links import AofLinks, Watch
from .collect import Collector, lock_store
from .errors import Code, Damaged, Refused
from .file_lock import exclusive
from .node_facts import NodeClient, NodeFacts
from .plan import Plan
from .scratch_node import AttachedNode, ScratchNode

#: The watcher polls at least this often, in case an inotify event is lost.
WATCH_SEC = 1.0
#: The container's health check looks for a watcher by taking its lock, and may run for three seconds.
WATCH_LOCK_TIMEOUT_SEC = 5.0


def execute(arguments: argparse.Namespace) -> int:
    logs.configure("WARNING", {"mode": "backup"}, sys.stderr)
    try:
        return int(_ACTIONS[arguments.action](arguments))
    except Refused as refusal:
        failure = refusal
    except OSError as error:
        failure = _refusal(error)
    _emit("BACKUP_REFUSED", code=failure.code.name.lower(), why=failure.cause, cure=failure.fix)
    return int(failure.code)


def _refusal(problem: OSError) -> Refused:
    where = f"{problem.filename}: " if problem.filename is not None else ""
    fix = "free up disk space" if problem.errno in (errno.ENOSPC, errno.EDQUOT) else "check the file and the disk"
    if problem.errno in (errno.EACCES, errno.EPERM, errno.EROFS):
        fix = "run this as root or as the owner of the data and the store, on a writable file system"
    return Refused(f"{where}{problem.strerror or problem}", fix)


def _report_damage(error: Damaged) -> None:
    _emit("BACKUP_DAMAGED", path=error.path, why=error.cause, cure=error.fix)


def _watch(arguments: argparse.Namespace) -> int:
    hold = AofLinks(arguments.data, arguments.store)
    stopped: list[int] = []
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda number, _frame: stopped.append(number))
    refusal = Refused(f"{arguments.store} is already being watched", "stop the other watcher first")
    with exclusive(hold.held / "watch.lock", WATCH_LOCK_TIMEOUT_SEC, refusal):
        watch = Watch(hold)  # start watching before the first poll, so that no new file is missed
        _emit("BACKUP_WATCHING", data=str(arguments.data))
        last_cause = ""
        while not stopped:
            try:
                if hold.take().is_new:
                    _emit("BACKUP_LINE_BEGAN", line=hold.timelines()[-1])
                deleted = hold.free_disk_space()
                if deleted:
                    _emit(
                        "BACKUP_LET_GO", files=deleted, why="the disk is nearly full: the backup history now has a gap"
                    )
                watch.wait(WATCH_SEC)
                last_cause = ""
            except (Refused, OSError) as error:  # the directory is missing while a node is wiped for repair
                failure = error if isinstance(error, Refused) else _refusal(error)
                if failure.cause != last_cause:
                    _emit("BACKUP_WATCH_TROUBLE", why=failure.cause, cure=failure.fix)
                last_cause = failure.cause
                time.sleep(WATCH_SEC / 10)
    return Code.OK


def _collect(arguments: argparse.Namespace) -> int:
    config = settings.load_nodes(os.environ)
    if arguments.node not in config.nodes:
        raise SettingsError(f"backup: {arguments.node} is not in NODES: use one of {', '.join(config.nodes)}")
    started = time.monotonic()
    watched = _is_watched(arguments.store)
    with NodeClient(config, arguments.node) as client:

        def read_facts() -> NodeFacts:
            node = client.facts()
            node.check_identity(arguments.node, arguments.data)
            node.facts["watched"] = watched
            return node

        def take_census() -> dict[str, Any]:
            taken = census.take(client, arguments.store, moments.stamp(time.time()))
            return {"census": asdict(taken)}

        collect = Collector(arguments.data, arguments.store, arguments.node, read_facts)
        backup, path = collect.run(take_census if arguments.census else dict, _report_damage)
    for where, reason, fix in backup.facts["damaged"]:
        _emit("BACKUP_DAMAGED", path=where, why=reason, cure=fix)
    _emit(
        "BACKUP_COLLECTED",
        node=backup.node,
        set=path.name,
        line=backup.listing[0],
        moment=moments.format_time(backup.moment),
        keys=backup.facts["keys"],
        commands=backup.facts["commands"],
        bytes=sum(p.bytes for p in backup.pieces),
        damaged=len(backup.facts["damaged"]),
        watched=watched,
        seconds=round(time.monotonic() - started, 3),
    )
    if backup.facts["new_line"]:
        _emit(
            "BACKUP_LINE_BEGAN",
            line=backup.listing[0],
            why="the directory shares no file with the held ones, or a watcher record was truncated",
        )
    if not watched:
        _emit(
            "BACKUP_NOT_WATCHED",
            cure="keep `holdfast backup watch` running: an AOF rewrite between two backups can lose history",
        )
    if backup.doubt:
        span = [moments.format_time(s) for s in backup.doubt]
        _emit("BACKUP_DOUBT", between=span, cure="set aof-timestamp-enabled yes and check the host's clock (chronyc)")
    return Code.OK


def _is_watched(store: Path) -> bool:
    path = store / "held" / "watch.lock"
    if not path.exists():
        return False
    with path.open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except OSError:
            return True
    return False


def _list(arguments: argparse.Namespace) -> int:
    sets = backup_sets.load(arguments.store, _report_damage, brief=True)
    for path, backup in backup_sets.load_named(arguments.store, lambda _: None, brief=True):
        _emit(
            "BACKUP_SET",
            set=path.name,
            moment=moments.format_time(backup.moment),
            keys=backup.facts["keys"],
            node=backup.node,
        )
    for first, last in backup_plan.spans(sets):
        _emit("BACKUP_SPAN", first=moments.format_time(first), last=moments.format_time(last), seconds=last - first)
    return Code.OK


def _check(arguments: argparse.Namespace) -> int:
    files = read = damaged = 0

    def on_damage(error: Damaged) -> None:
        nonlocal damaged
        damaged += 1
        _report_damage(error)

    for backup in backup_sets.load(arguments.store, on_damage, brief=True):
        expected = [(b.path, b.bytes, b.sha256) for b in backup.bases] + [
            (p.path, p.bytes, p.sha256) for p in backup.pieces
        ]
        census_file = census.Census.of(backup)
        expected += [(census_file.path, census_file.bytes, census_file.sha256)] if census_file else []
        for name, size, sha256 in expected:
            files += 1
            try:
                read += sum(len(b) for b in backup_sets.check(arguments.store / "files" / name, size, sha256))
            except Damaged as error:
                on_damage(error)
    _emit("BACKUP_CHECKED", files=files, bytes=read, damaged=damaged)
    return Code.DAMAGED if damaged else Code.OK


def _planned(arguments: argparse.Namespace) -> Plan:
    sets = backup_sets.load(arguments.store, _report_damage, brief=True)
    return _choose(arguments, sets, _target_time(arguments.to, sets))


def _choose(
    arguments: argparse.Namespace, sets: list[backup_sets.Set], to: int | None, without: frozenset[str] = frozenset()
) -> Plan:
    return backup_plan.choose(sets, to, without, backup_sets.all_marks(arguments.store))


def _target_time(text: str, sets: list[backup_sets.Set]) -> int | None:
    """Parse --to into Unix time, or None for "newest"."""
    try:
        to = None if text == "newest" else moments.parse(text)
    except ValueError as error:
        raise Refused(str(error), moments.FIX, Code.USAGE) from None
    if to is not None and to > time.time():
        raise Refused(f"{text} is in the future", f"choose a time in {backup_plan.windows(sets)}, or newest")
    return to


def _plan(arguments: argparse.Namespace) -> int:
    _emit_plan("BACKUP_PLAN", _planned(arguments))
    return Code.OK


def _restore(arguments: argparse.Namespace) -> int:
    started = time.monotonic()
    sets = backup_sets.load(arguments.store, _report_damage, brief=True)
    without: frozenset[str] = frozenset()
    while True:
        plan = _choose(arguments, sets, _target_time(arguments.to, sets), without)
        try:
            restore.restore(arguments.store, plan, arguments.into, secrets.token_hex(16))
            break
        except Damaged as error:
            # An older base plus the later incremental files gives the same state, only more slowly.
            if plan.base is None or error.path != str(arguments.store / "files" / plan.base.path):
                raise
            without |= {plan.base.path}
            try:
                _choose(arguments, sets, _target_time(arguments.to, sets), without)
            except Refused:
                raise error from None
            _emit(
                "BACKUP_DAMAGED",
                path=error.path,
                why=error.cause,
                cure="falling back to an older base file; recover this file anyway",
            )
    _emit_plan("BACKUP_RESTORED", plan, into=str(arguments.into), seconds=round(time.monotonic() - started, 3))
    return Code.OK


def _verify(arguments: argparse.Namespace) -> int:
    sets, metadata = backup_sets.load(arguments.store, _report_damage, brief=True), restore.plan_of(arguments.directory)
    moment = _target_time(arguments.to, sets)
    if moment is None and metadata.get("newest") is True:
        # Ignore backups that were taken after this directory was restored.
        sets = [backup for backup in sets if backup.moment <= metadata["moment"]] or sets
    plan = _choose(arguments, sets, moment)
    if not (arguments.directory / "appendonlydir").is_dir():
        raise Refused(f"{arguments.directory} was not restored", "run `holdfast backup restore` first")
    if not plan.matches(metadata):
        raise Refused(
            f"{arguments.directory} was not restored to {moments.format_time(plan.moment)}",
            f"give the time it was restored to (see {restore.METADATA_FILE} in that directory)",
        )
    verdict = verify.verify(arguments.store, sets, plan, arguments.directory)
    _emit("BACKUP_VERIFIED" if not verdict.wrong_count else "BACKUP_DIFFERS", **asdict(verdict))
    return Code.DIFFERS if verdict.wrong_count else Code.OK


def _mark(arguments: argparse.Namespace) -> int:
    path = restore.mark(arguments.directory, secrets.token_hex(16), "rolled back to its previous data")
    _emit("BACKUP_MARKED", file=str(path))
    return Code.OK


def _prune(arguments: argparse.Namespace) -> int:
    if not (arguments.store / "sets").is_dir():
        raise Refused(f"there is no backup in {arguments.store}", "give the directory that contains sets/ and files/")
    with lock_store(arguments.store):
        deleted, files = prune.prune(arguments.store, time.time() - arguments.keep_hours * 3600, _report_damage)
    _emit("BACKUP_PRUNED", sets=deleted, files=files)
    return Code.OK


def _restored_node(arguments: argparse.Namespace) -> AttachedNode | ScratchNode:
    """Return a temporary Redis with the restored data. `compare` and `extract` only read from it."""
    if arguments.socket is not None:
        return AttachedNode(arguments.socket)
    restore.plan_of(arguments.directory)
    return ScratchNode(arguments.directory)


def _compare(arguments: argparse.Namespace) -> int:
    config, node = settings.load_nodes(os.environ), arguments.node
    if node not in config.nodes:
        raise SettingsError(f"backup: {node} is not in NODES: use one of {', '.join(config.nodes)}")
    started = time.monotonic()
    with _restored_node(arguments) as restored, NodeClient(config, node) as live:
        moment = extract.restored_to(restored, node)
        found = compare.compare(restored, live).as_json()
    _emit("BACKUP_COMPARED", node=node, moment=moment, **found, seconds=round(time.monotonic() - started, 3))
    return Code.OK


def _extract(arguments: argparse.Namespace) -> int:
    selection = extract.Selection(arguments.face, arguments.key, arguments.prefix, arguments.max_keys)
    with _restored_node(arguments) as restored:
        moment, rows = extract.restored_to(restored), extract.extract(restored, selection)
    for row in rows:
        sys.stdout.write(json.dumps(row) + "\n")
    _emit("BACKUP_EXTRACTED", face=selection.mode, moment=moment, keys=len(rows))
    return Code.OK


def _emit_plan(name: str, plan: Plan, **more: Any) -> None:
    _emit(
        name,
        moment=moments.format_time(plan.moment),
        line=plan.line,
        base=plan.base.name if plan.base else None,
        files=[{"incr": p.incr, "bytes": p.take} for p in plan.parts],
        bytes=plan.bytes,
        **more,
    )


def _emit(name: str, **fields: Any) -> None:
    sys.stdout.write(json.dumps({"event": name, **fields}) + "\n")
    sys.stdout.flush()


_ACTIONS: dict[str, Callable[[argparse.Namespace], int]] = {
    "watch": _watch,
    "collect": _collect,
    "prune": _prune,
    "list": _list,
    "check": _check,
    "plan": _plan,
    "restore": _restore,
    "verify": _verify,
    "mark": _mark,
    "compare": _compare,
    "extract": _extract,
}
