#!/usr/bin/python
"""Installs gdnsd's configuration, zone and active region as one transaction. On failure, the previous files are served.

Refuses an epoch below the stored one, and another region at the same epoch.
A move changes only the region: it keeps the deployed configuration and zone, so that it spreads no pending edit.
Without a move it keeps the stored region, unless another name server has a higher epoch. Then it adopts that one.
Files are installed only after gdnsd has validated them, and are rolled back if gdnsd fails to load them.

Returns:
    region (str): The region that is held now.
    epoch (int): Its epoch.
    switchover (bool): Whether a switchover is pending.
    kept (bool): Whether a move kept a configuration that differs from the given one.
    taken_epoch (int, when the epoch was refused): The one that this server holds; a move needs a higher one.
"""

from __future__ import annotations

import contextlib
import fcntl
import hashlib
import json
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.dns_failover_moves import Held, Refused, Taken, next_held

ARGUMENT_SPEC = {
    "domain": {"type": "str", "required": True},  # name of the zone
    "config": {"type": "str", "required": True},  # text of gdnsd's configuration
    "zone": {"type": "str", "required": True},  # text of the zone, with the placeholders @region@ and @epoch@
    "region": {"type": "str", "required": True},  # the region to move to, or the one to begin with
    "epoch": {"type": "int", "required": True},  # its epoch
    # Whether to move to region and epoch. Otherwise they are only initial values.
    "moves": {"type": "bool", "required": True},
    # until the next move, answer with whichever region has healthy edges
    "switchover": {"type": "bool", "default": False},
    # the region of the name server with the highest epoch; empty if unknown
    "known_region": {"type": "str", "default": ""},
    "known_epoch": {"type": "int", "default": -1},  # its epoch
}

GDNSD = Path("/etc/gdnsd")
HELD = Path("/etc/holdfast/dns_failover")
RUNNING, ACTIVATING = ("active", "reloading"), "activating"
CONFLICT_FIX = (
    f"write it to {HELD}/state.json on the server that has the wrong one, "
    "then run playbooks/names.yml with --limit for that server."
)


def read_held(path: Path) -> Held | None:
    try:
        held = json.loads(path.read_text())
        return str(held["region"]), int(held["epoch"])
    except FileNotFoundError:
        return None
    except (ValueError, TypeError, KeyError):
        raise Refused(
            f'{path} is damaged. Replace it with {{"region": "<name>", "epoch": '
            f"<number>}}, using the TXT record of epoch.<domain> "
            "from the other name server."
        ) from None


@contextlib.contextmanager
def alone(directory: Path) -> Iterator[None]:
    """Holds an exclusive lock on the directory."""
    with (directory / ".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


class FileUpdate:
    """Updates several files, with rollback. All are written under temporary names before any is renamed into place."""

    def __init__(self, contents: dict[Path, str]) -> None:
        self.before = {path: path.read_text() if path.is_file() else None for path in contents}
        self.changed = {path: text for path, text in contents.items() if text != self.before[path]}

    def _temporary(self, path: Path, what: str) -> Path:
        return path.parent / f".{path.name}.{what}"  # gdnsd reads no file that begins with a dot

    def write(self) -> None:
        """Installs the changed files. On failure, such as a full disk, restores the old ones and raises OSError."""
        try:
            for path, text in self.changed.items():
                new = self._temporary(path, "new")
                with new.open("w") as out:
                    out.write(text)
                    out.flush()
                    os.fsync(out.fileno())
                new.chmod(0o644)
                self._temporary(path, "old").unlink(missing_ok=True)
                if path.exists():
                    os.link(path, self._temporary(path, "old"))  # a hard link, so the rollback needs no disk space
            for path in self.changed:
                os.replace(self._temporary(path, "new"), path)
        except OSError:
            self.roll_back()
            raise

    def roll_back(self) -> None:
        for path in self.changed:
            old = self._temporary(path, "old")
            if old.exists():
                os.replace(old, path)
            elif self.before[path] is None:
                path.unlink(missing_ok=True)
        self.clean_up()

    def clean_up(self) -> None:
        for path in self.changed:
            for what in ("new", "old"):
                self._temporary(path, what).unlink(missing_ok=True)


def run(*command: str) -> str:
    """Returns the command's output. Raises Refused with the output if it fails."""
    done = subprocess.run(command, capture_output=True, text=True, timeout=60)
    output = (done.stderr + done.stdout).strip()
    if done.returncode != 0:
        raise Refused(f"{command[0]} {command[-1]} failed: {output}")
    return output


def unit_state() -> str:
    """gdnsd's ActiveState. It is `activating` while dns-failover-gate blocks the start."""
    return run("systemctl", "show", "--property=ActiveState", "--value", "gdnsd")


def load_files(state: str, action: str, moves: bool) -> None:
    """Makes gdnsd serve the installed files. Raises Refused or TimeoutExpired."""
    if state in RUNNING:
        run("gdnsdctl", "-t", "20", action)
    elif moves:
        run("systemctl", "restart", "gdnsd")


def check(domain: str, config: str, zone: str) -> None:
    """Raises Refused if gdnsd rejects the configuration or the zone."""
    candidate = Path(tempfile.mkdtemp(dir=HELD, prefix=".candidate-"))
    try:
        (candidate / "zones").mkdir()
        (candidate / "config").write_text(config)
        (candidate / "zones" / domain).write_text(zone)
        run("gdnsd", "-c", str(candidate), "-S", "checkconf")
    except Refused as error:
        raise Refused(
            f"gdnsd rejects the new files, so nothing was changed. Correct the dns_failover_* variables. {error}"
        ) from None
    finally:
        shutil.rmtree(candidate, ignore_errors=True)


def as_deployed(given: dict[str, Any]) -> dict[str, Any]:
    """The deployed configuration and zone, if they can serve the new region. Older releases did not save the zone."""
    config, zone = GDNSD / "config", HELD / f"{given['domain']}.zone"
    if not (config.is_file() and zone.is_file() and f" {given['region']}_cp => " in config.read_text()):
        return {}
    return {"config": config.read_text(), "zone": zone.read_text()}


def serve(given: dict[str, Any], check_mode: bool, unit: Callable[[], str] = unit_state) -> dict[str, Any]:
    """Installs the configuration and zone, makes gdnsd load them, and returns the module's result.

    Raises Refused or OSError.
    """
    config_file, zone_file, state_file = GDNSD / "config", GDNSD / "zones" / given["domain"], HELD / "state.json"
    held = read_held(state_file)
    deployed = as_deployed(given) if given["moves"] or given.get("switchover") else {}
    kept = deployed.get("config", given["config"]) != given["config"]
    given = given | deployed
    region, epoch = next_held(held, given, "this server", CONFLICT_FIX)
    zone = given["zone"].replace("@region@", region).replace("@epoch@", str(epoch))
    # The switchover flag is persisted, so that a deployment after an interrupted switchover does not send clients back
    # to the old region.
    switchover = given.get("switchover") or (
        (region, epoch) == held and json.loads(state_file.read_text()).get("switchover")
    )
    if switchover:
        zone = re.sub(r"\d+/1 DYNA \w+!", "1/1 DYNA metafo!", zone)
    state = json.dumps({"region": region, "epoch": epoch} | ({"switchover": True} if switchover else {})) + "\n"
    saved_zone = {HELD / f"{given['domain']}.zone": given["zone"]}
    update = FileUpdate({state_file: state, config_file: given["config"], zone_file: zone} | saved_zone)
    # The checksum of what gdnsd last loaded, so that the next run completes one that was interrupted before the reload.
    loaded_file = HELD / "loaded"
    loaded = hashlib.sha256((given["config"] + zone).encode()).hexdigest() + "\n"
    stale = not loaded_file.is_file() or loaded_file.read_text() != loaded
    diff = [
        {"before": update.before[path] or "", "after": text, "before_header": str(path), "after_header": str(path)}
        for path, text in update.changed.items()
    ]
    result = {
        "changed": bool(update.changed or stale),
        "region": region,
        "epoch": epoch,
        "switchover": bool(switchover),
        "kept": kept,
        "diff": diff,
    }
    active_state = unit()
    if given["moves"] and active_state not in (*RUNNING, ACTIVATING):
        raise Refused("gdnsd is not running on this server. Start it: systemctl start gdnsd.")
    if not result["changed"]:
        return result
    check(given["domain"], given["config"], zone)
    if check_mode:
        return result
    update.write()
    action = "replace" if config_file in update.changed or not update.changed else "reload-zones"
    try:
        load_files(active_state, action, given["moves"])
        loaded_file.write_text(loaded)
    except (Refused, OSError, subprocess.TimeoutExpired) as error:
        update.roll_back()
        with contextlib.suppress(Refused, subprocess.TimeoutExpired):
            load_files(active_state, action, moves=False)
        raise Refused(
            f"{error}. The change was rolled back and the old records are still served. "
            "Check `journalctl -u gdnsd`, then try again."
        ) from None
    update.clean_up()
    return result


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    try:
        with alone(HELD):
            result = serve(module.params, module.check_mode)
    except Taken as error:
        module.fail_json(msg=str(error), taken_epoch=error.held)
    except Refused as error:
        module.fail_json(msg=str(error))
    except OSError as error:
        what = (
            f"{error.filename or f'A file in {GDNSD} or {HELD}'} cannot be written ({error.strerror}), "
            "so nothing was changed."
        )
        module.fail_json(msg=f"{what} Free some disk space (`df -h /etc`), then try again.")
    module.exit_json(**result)


if __name__ == "__main__":
    main()
