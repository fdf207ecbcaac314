#!/usr/bin/python
"""Reads and updates a monitor's copy of the run records, for the action plugin share_records.

A stored record or report is never replaced. Only `index.html` is. Storing files deletes all but the newest 1,000 runs.

Returns:
    missing (list): The known paths that the monitor lacks; also index.html if it has none.
    lost (list): The path of record.json for each run directory that has none.
    files (dict): Text by relative path of the files that are not known.
"""

from __future__ import annotations

import os
import shutil
import tempfile
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "directory": {"type": "path", "required": True},  # holds a subdirectory for each run
    # relative paths of the files that the control machine has
    "known": {"type": "list", "elements": "str", "required": True},
    "files": {"type": "dict", "default": {}},  # text to store by relative path
}
#: The glob for run directories, whose names start with a timestamp, and how many runs a monitor keeps.
RUN, MAX_RUNS = "[0-9]*T*Z-*", 1000


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    root, known = Path(module.params["directory"]), set(module.params["known"])
    os.umask(0o022)  # Prometheus serves the records, so it must be able to read them
    for name, text in module.params["files"].items():
        path = root / name
        if name == "index.html" or not path.exists():
            path.parent.mkdir(parents=True, exist_ok=True)
            with tempfile.NamedTemporaryFile("w", encoding="utf-8", dir=path.parent, prefix=".", delete=False) as new:
                new.write(text)
                new.flush()
                os.fchmod(new.fileno(), 0o644)
                os.fsync(new.fileno())
            Path(new.name).replace(path)
    runs = {path.name for path in root.glob(RUN)}
    expired = set(sorted(runs | {name.partition("/")[0] for name in known})[:-MAX_RUNS])
    for run in runs & expired if module.params["files"] else ():
        shutil.rmtree(root / run)
    stored = {str(path.relative_to(root)) for path in root.glob("*/[!.]*")}
    files = {name: (root / name).read_text("utf-8", errors="replace") for name in stored - known}
    missing = sorted(name for name in known - stored if name.partition("/")[0] not in expired)
    missing += [] if (root / "index.html").exists() else ["index.html"]
    lost = sorted({f"{run}/record.json" for run in runs - expired} - stored)
    module.exit_json(changed=bool(module.params["files"]), missing=missing, lost=lost, files=files)


if __name__ == "__main__":
    main()
