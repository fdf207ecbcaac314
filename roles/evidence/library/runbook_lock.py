#!/usr/bin/python
"""A host's runbook lock or deployment lock, which records the current run and its last heartbeat.

The lock is a file with a JSON object. All changes are made under an flock of its directory, so two runs cannot both
take it. The other kind of lock in that directory can be named as a `rival`: while another run holds it, this lock is
neither taken nor renewed.

The runbook lock pauses automatic failover. A provisional lock does so only until `pause_until`, so that an abandoned
run that has changed nothing does not leave the service unprotected. Renewing the lock removes that limit.

Returns:
    file (str): The lock file.
    provisional (bool): Whether the lock has `pause_until`.
    lock (dict): The lock afterwards: holder, runbook, run, pid, since, heartbeat, age_seconds. The rival, if that is in
    the way. rival (dict): The rival lock as it was found, or {}.
    taken (bool): Whether it is this run's.
    taken_over (dict): The lock that was taken over, or {}.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import time
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypedDict

from ansible.module_utils.basic import AnsibleModule

if TYPE_CHECKING:  # hosts do not have this package
    from holdfast.region.lock_json import LockHolder

ARGUMENT_SPEC = {
    "path": {"type": "path", "required": True},  # the lock file
    # What to do. `renewed` fails when the lock is not this run's any more; `free` leaves another run's lock alone.
    "state": {"type": "str", "choices": ["read", "taken", "renewed", "free"], "required": True},
    "run": {"type": "str", "required": True},  # name of this run, unique
    "runbook": {"type": "str", "default": ""},  # the runbook this run executes
    "holder": {"type": "str", "default": ""},  # who runs it, as operator@control-machine
    "pid": {"type": "int", "default": 0},  # process of this run on the control machine
    "stale_seconds": {"type": "int", "default": 0},  # a lock whose heartbeat is older may be taken over; 0 for never
    "take_over": {"type": "str", "default": ""},  # holder whose lock is to be taken over
    "over": {"type": "list", "elements": "str", "default": []},  # runs known to have ended without freeing their lock
    "rival": {"type": "path"},  # a lock file in the same directory that excludes this one
    "create_directory": {"type": "bool", "default": True},  # if false, a host without the directory is not locked
    "allows_failover": {"type": "bool", "default": False},  # whether automatic failover stays active meanwhile
    # take a provisional lock, which pauses automatic failover for this long
    "pause_seconds": {"type": "int", "default": 0},
}


class Result(TypedDict):
    lock: LockHolder
    rival: LockHolder
    taken: bool
    taken_over: LockHolder
    provisional: bool
    changed: bool


def read(path: Path) -> LockHolder:
    """A damaged file counts as the lock of an unknown run, whose last heartbeat is the time of the file."""
    try:
        content, modified = path.read_bytes(), path.stat().st_mtime
    except FileNotFoundError:
        return {}
    try:
        held: LockHolder = json.loads(content)
        if not (isinstance(held["heartbeat"], int | float) and held["holder"] and held["run"]):
            raise ValueError(held)
    except (ValueError, KeyError, TypeError):
        held = {"holder": "unknown", "runbook": "unknown", "run": "unknown", "pid": 0, "since": "unknown"}
        held["heartbeat"] = modified
    held["age_seconds"] = max(0, int(time.time() - held["heartbeat"]))
    return held


def write(path: Path, lock: LockHolder) -> None:
    new = path.with_suffix(".new")
    new.write_text(json.dumps({name: value for name, value in lock.items() if name != "age_seconds"}, indent=1) + "\n")
    new.chmod(0o644)  # the failover agent reads it
    os.replace(new, path)


def may_take(held: LockHolder, wanted: dict[str, Any]) -> bool:
    if not held or held["run"] in (wanted["run"], *wanted["over"]):
        return True
    stale = 0 < wanted["stale_seconds"] < held.get("age_seconds", 0)
    return bool(stale or held["holder"] == wanted["take_over"])


def is_provisional(lock: LockHolder) -> bool:
    return lock.get("pause_until") is not None


def failed_over(path: Path, held: LockHolder) -> bool:
    """Whether the agent began a takeover after a provisional lock's pause had ended.

    Its first step on a host is to save the roles.
    """
    return is_provisional(held) and any(
        role.stat().st_mtime > held["pause_until"] for role in path.parent.glob("redis/*/role")
    )


def act(wanted: dict[str, Any], check: bool) -> Result:
    path = Path(wanted["path"])
    held = read(path)
    taken_over: LockHolder = {}
    mine = held.get("run") == wanted["run"]
    rival: LockHolder = read(Path(wanted["rival"])) if wanted.get("rival") else {}
    if wanted["state"] in ("taken", "renewed") and not may_take(rival, wanted):
        return {"lock": rival, "rival": rival, "taken": False, "taken_over": {}, "provisional": False, "changed": False}
    lock = held
    if wanted["state"] == "taken" and may_take(held, wanted) and (check or path.parent.is_dir()):
        if rival and rival["holder"] == wanted["take_over"] and not check:
            Path(wanted["rival"]).unlink()  # if that run is alive after all, it stops at its next renewal
        taken_over = held if held and not mine else {}
        lock = {"holder": wanted["holder"], "runbook": wanted["runbook"], "run": wanted["run"], "pid": wanted["pid"]}
        lock |= {"since": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()), "heartbeat": time.time()}
        if wanted.get("allows_failover"):
            lock["allows_failover"] = True
        # Any other lock may guard a half-done change.
        if wanted.get("pause_seconds") and (not held or is_provisional(held)):
            lock["pause_until"] = lock["heartbeat"] + wanted["pause_seconds"]
    elif wanted["state"] == "renewed" and mine and not failed_over(path, held):
        lock = held | {"heartbeat": time.time()}
        lock.pop("pause_until", None)
    elif wanted["state"] == "free" and mine:
        lock = {}
    if lock != held and not check:
        if lock:
            write(path, lock)
        else:
            path.unlink()
    return {
        "lock": lock,
        "rival": rival,
        "taken": lock.get("run") == wanted["run"],
        "taken_over": taken_over,
        "provisional": is_provisional(lock),
        "changed": lock.get("run") != held.get("run"),
    }


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    folder = Path(module.params["path"]).parent
    if module.params["state"] == "taken" and module.params["create_directory"] and not module.check_mode:
        folder.mkdir(mode=0o755, exist_ok=True)
    with contextlib.ExitStack() as stack:
        if folder.is_dir():
            descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
            stack.callback(os.close, descriptor)
            fcntl.flock(descriptor, fcntl.LOCK_EX)
        result = act(module.params, module.check_mode)
    if module.params["state"] == "renewed" and not result["taken"] and not module.check_mode:
        holder = (
            f"{result['lock']['holder']} ({result['lock']['runbook']})"
            if result["lock"]
            else "nobody (it was released)"
        )
        problem = (
            f"This run has lost the lock; it belongs to {holder}. "
            "Find out what the other operator is doing before you continue."
        )
        module.fail_json(msg=problem, **result)
    if module.params["state"] == "renewed" and result["provisional"] and not module.check_mode:
        problem = (
            "An automatic failover began while this run was waiting, so its plan is out of date. "
            "Run `sudo holdfast health` here."
        )
        module.fail_json(msg=problem, **result)
    module.exit_json(file=module.params["path"], **result)


if __name__ == "__main__":
    main()
