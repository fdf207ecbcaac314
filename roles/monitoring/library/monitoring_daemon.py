"""An Ansible module that brings a daemon in line with its files: restart or reload, then wait until it is ready.

It compares the files with those that it last applied. Unlike a handler, that also catches what another role or an
interrupted run wrote.
"""

import glob
import hashlib
import http.client
import json
import subprocess
import time
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.monitoring_ask import Monitor

ARGUMENT_SPEC = {
    "unit": {"type": "str", "required": True},  # the systemd unit
    # patterns of the files that it reads only at startup
    "startup_files": {"type": "list", "elements": "str", "required": True},
    # patterns of the files that a reload applies
    "reload_files": {"type": "list", "elements": "str", "required": True},
    "state_file": {"type": "path", "required": True},  # where to record what was applied
    "ready_url": {"type": "str", "required": True},  # answers with 200 when the daemon is ready
    "username": {"type": "str", "required": True},
    "password": {"type": "str", "required": True, "no_log": True},
    "ca_file": {"type": "path", "required": True},  # the CA that signed the daemon's certificate
}

#: Prometheus first replays its write-ahead log.
READY_SECONDS = 300


class Failed(Exception):
    """The daemon could not be restarted or reloaded, or did not become ready."""


def fingerprint(patterns: list[str]) -> str:
    """Hashes the paths, contents and modification times of the matching files.

    The times reveal a package that was purged and reinstalled: its daemon runs with the defaults, even if the files
    were since rewritten with the same content. They are whole seconds, because a host restored from an image or a tar
    archive keeps no more.
    """
    digest = hashlib.sha256()
    for path in sorted(Path(name) for pattern in patterns for name in glob.glob(pattern)):
        digest.update(f"{path} {int(path.stat().st_mtime)}\n".encode() + path.read_bytes())
    return digest.hexdigest()


def systemctl(verb: str, unit: str) -> None:
    done = subprocess.run(["systemctl", verb, unit], capture_output=True, text=True)
    if done.returncode != 0:
        raise Failed(f"systemctl {verb} failed: {done.stderr.strip()}")


def wait_until_ready(unit: str, ready: Monitor) -> None:
    deadline = time.monotonic() + READY_SECONDS
    while True:
        try:
            ready.page("")
            return
        except (OSError, http.client.HTTPException) as error:
            state = subprocess.run(["systemctl", "is-active", unit], capture_output=True, text=True).stdout.strip()
            if state in ("failed", "inactive") or time.monotonic() > deadline:
                raise Failed(f"it is {state}, and {ready.url} is not ready ({error})") from None
        time.sleep(0.5)


def apply(unit: str, startup_files: list[str], reload_files: list[str], state_file: Path, ready: Monitor) -> str:
    """Restarts or reloads the daemon if necessary, and returns "restart", "reload" or "".

    Raises Failed, in which case the next run tries again.
    """
    wanted = {"restart": fingerprint(startup_files), "reload": fingerprint(reload_files)}
    try:
        applied = json.loads(state_file.read_text())
    except (FileNotFoundError, ValueError):
        applied = {}
    action = next((verb for verb in wanted if wanted[verb] != applied.get(verb)), "")
    if action == "reload":
        # Until it is ready, SIGHUP kills Alertmanager. systemd takes that for a clean exit, and does not restart it.
        wait_until_ready(unit, ready)
    if action:
        systemctl(action, unit)
    wait_until_ready(unit, ready)
    if action:
        state_file.write_text(json.dumps(wanted))
    return action


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC)
    given = module.params
    unit, ready = given["unit"], Monitor(given["ready_url"], given["username"], given["password"], given["ca_file"])
    try:
        action = apply(unit, given["startup_files"], given["reload_files"], Path(given["state_file"]), ready)
    except Failed as error:
        module.fail_json(
            msg=f"{unit} did not come up: {error}. For the cause, run on this host: journalctl -u {unit} -n 50"
        )
    module.exit_json(changed=bool(action), action=action)


if __name__ == "__main__":
    main()
