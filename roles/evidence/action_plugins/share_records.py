"""Copies run records and drill reports in both directions between the control machine and a monitor, and updates their
index pages.

Nothing else in a run's directory leaves the control machine: exports and logs can contain users' keys and values.

Arguments: `local`, the evidence directory, and `directory`, its copy on the monitor. Check mode only downloads.
"""

import json
import re
import runpy
import tempfile
import time
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

runpy.run_path(f"{Path(__file__).resolve().parents[3]}/lib/bootstrap.py")

from holdfast.evidence.record_json import RunRecord
from holdfast_ops.runbook.drill_evidence import holdfast

SHARED = re.compile(r"\d{8}T\d{6}Z-\w+/(record\.json|report\.html)")
#: A record that still has no end time after this long belongs to a run that was killed.
ABANDONED_SECONDS = 86400


def is_final(run: Path) -> bool:
    """Whether the run's files will no longer change.

    Only then are they uploaded, because a monitor keeps the first copy that it gets.
    """
    record = run / "record.json"
    try:
        content: RunRecord = json.loads(record.read_bytes())
        # a host's record is final once downloaded
        if content["ended"] or str(content.get("operator")).startswith("automatic@"):
            return True
        return record.stat().st_mtime < time.time() - ABANDONED_SECONDS
    except (OSError, ValueError, KeyError, TypeError):
        return False


def shared_files(root: Path) -> list[str]:
    names = (str(path.relative_to(root)) for path in root.glob("*/*"))
    return sorted(name for name in names if SHARED.fullmatch(name) and is_final((root / name).parent))


def is_running(name: str, text: str) -> bool:
    """Whether a host will still rewrite this record, as during a scheduled restore test."""
    try:
        record: RunRecord = json.loads(text)
        abandoned_before = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time() - ABANDONED_SECONDS))
        return not record["ended"] and name > abandoned_before
    except (ValueError, KeyError, TypeError):
        return False


def store(root: Path, files: dict[str, str]) -> bool:
    """Saves downloaded files under `root`, and returns whether any was new.

    Writes are atomic, because the Ansible workers for two monitors may download the same file.
    """
    final = {name: text for name, text in files.items() if SHARED.fullmatch(name) and not is_running(name, text)}
    new_files = {root / name: text for name, text in final.items() if not (root / name).exists()}
    for path, text in new_files.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.NamedTemporaryFile("w", encoding="utf-8", dir=path.parent, prefix=".", delete=False) as new:
            new.write(text)
        Path(new.name).replace(path)
    return bool(new_files)


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        _, arguments = self.validate_argument_spec(
            {name: {"type": "str", "required": True} for name in ("local", "directory")}
        )
        root = Path(arguments["local"]).expanduser()

        def exchange(known: list[str], files: dict[str, str]) -> dict[str, Any]:
            given = {"directory": arguments["directory"], "known": known, "files": files}
            result: dict[str, Any] = self._execute_module("run_records", given, task_vars=task_vars)
            if result.get("failed"):
                raise AnsibleActionFail(
                    f"Cannot use {arguments['directory']} for run records: {result.get('msg')}. Check the disk."
                )
            return result

        try:
            found = exchange(shared_files(root), {})
            downloaded, missing = store(root, found["files"]), [] if self._task.check_mode else found["missing"]
            for name in filter(SHARED.fullmatch, found["lost"]):  # reports list an empty directory as a missing record
                (root / name).parent.mkdir(parents=True, exist_ok=True)
            if downloaded or missing:
                root.mkdir(parents=True, exist_ok=True)
                code, _, error = holdfast("index", str(root))
                if code != 0:
                    raise AnsibleActionFail(f"Cannot write the index of the run records: {error}")
            if missing:
                uploads = [*filter(SHARED.fullmatch, missing), "index.html"]
                exchange(
                    shared_files(root), {name: (root / name).read_text("utf-8", errors="replace") for name in uploads}
                )
        finally:
            self._remove_tmp_path(self._connection._shell.tmpdir)
        return {"changed": bool(missing)}
