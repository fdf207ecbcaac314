#!/usr/bin/python
"""The host's side of the action host_files: brings a list of files and directories into the given state, in order.

Contents are never arguments, because Ansible and Mitogen may log those. They are uploaded only if a checksum differs.

Returns:
    needs_contents (bool): Nothing was changed. Upload the contents, and call again with contents_file.
    changed_paths (list): The paths that changed, or would in check mode.
"""

from __future__ import annotations

import base64
import hashlib
import json
import os
import shutil
import tempfile
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

ENTRY_SPEC = {
    "path": {"type": "path", "required": True},
    "state": {"choices": ["file", "directory", "absent"], "required": True},
    "checksum": {"type": "str", "no_log": True},  # the SHA-256 of a file's content
    "remote_src": {"type": "path"},  # instead of a checksum: the file on this host to copy
    "owner": {"type": "str"},
    "group": {"type": "str"},
    "mode": {"type": "raw"},
    "validate": {"type": "str"},  # a command that must accept the new file, whose path replaces %s
    "force": {"type": "bool", "default": True},  # false leaves an existing file alone
    "secret": {"type": "bool", "default": False, "no_log": False},  # keep the content out of the diff
}
ARGUMENT_SPEC = {
    "files": {"type": "list", "elements": "dict", "options": ENTRY_SPEC, "required": True},  # see above
    "contents_file": {"type": "path"},  # a JSON object that maps each checksum to its content, in Base64
}
Entry = dict[str, Any]
#: A change in the format of --diff. Empty if nothing changed.
Diff = dict[str, Any]


def checksum(path: Path) -> str | None:
    return hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else None


def is_outdated(entry: Entry) -> bool:
    path = Path(entry["path"])
    if not entry["force"]:
        return not os.path.lexists(path)
    if path.is_symlink() or not path.exists():
        return True
    return checksum(path) != (entry["checksum"] or checksum(Path(entry["remote_src"])))


def set_attributes(module: AnsibleModule, entry: Entry, path: Path) -> Diff:
    diff: Diff = {}
    module.set_owner_if_different(str(path), entry["owner"], False, diff, expand=False)
    module.set_group_if_different(str(path), entry["group"], False, diff, expand=False)
    module.set_mode_if_different(str(path), entry["mode"], False, diff, expand=False)
    return diff


def ensure_absent(module: AnsibleModule, path: Path) -> Diff:
    if not os.path.lexists(path):
        return {}
    if not module.check_mode:
        if path.is_dir() and not path.is_symlink():
            shutil.rmtree(path)
        else:
            path.unlink()
    return {"before": {"state": "present"}, "after": {"state": "absent"}}


def ensure_directory(module: AnsibleModule, entry: Entry) -> Diff:
    """Like ansible.builtin.file, this follows links, and gives missing parents the same owner and mode."""
    path = Path(entry["path"]).resolve()
    if path.is_dir():
        return set_attributes(module, entry, path)
    if not module.check_mode:
        for directory in [*reversed(path.parents), path]:
            if not directory.is_dir():
                directory.mkdir(exist_ok=True)
                set_attributes(module, entry, directory)
    return {"before": {"state": "absent"}, "after": {"state": "directory"}}


def write_draft(module: AnsibleModule, entry: Entry, content: bytes, directory: Path) -> Path:
    """Write a temporary file with the entry's owner and mode. It is removed when the module exits."""
    descriptor, name = tempfile.mkstemp(prefix=".holdfast-", suffix="~", dir=directory)
    module.add_cleanup_file(name)
    with open(descriptor, "wb") as file:
        file.write(content)
    set_attributes(module, entry, Path(name))
    return Path(name)


def validate(module: AnsibleModule, entry: Entry, content: bytes) -> None:
    # Not beside the destination, where a daemon that reads the whole directory could load it.
    draft = write_draft(module, entry, content, Path(module.tmpdir))
    code, stdout, stderr = module.run_command(entry["validate"] % draft)
    if code != 0:
        module.fail_json(msg=f"failed to validate {entry['path']}", exit_status=code, stdout=stdout, stderr=stderr)


def ensure_file(module: AnsibleModule, entry: Entry, contents: dict[str, str]) -> Diff:
    path = Path(entry["path"])
    if not is_outdated(entry):
        return set_attributes(module, entry, path) if entry["force"] else {}

    def content() -> bytes:
        if entry["remote_src"]:
            return Path(entry["remote_src"]).read_bytes()
        if entry["checksum"] not in contents:
            module.fail_json(msg=f"Another program changed {path} during this task. Run the same command again.")
        return base64.b64decode(contents[entry["checksum"]])

    if entry["secret"] or entry["remote_src"]:
        diff = {"prepared": f"{path} differs; its content is not shown\n"}
    else:
        before = path.read_bytes() if path.is_file() and not path.is_symlink() else b""
        diff = {"before": before.decode(errors="replace"), "after": content().decode(errors="replace")}
    if not module.check_mode:
        if entry["validate"]:
            validate(module, entry, content())
        write_draft(module, entry, content(), path.parent).replace(path)
    return diff


def ensure(module: AnsibleModule, entry: Entry, contents: dict[str, str]) -> Diff:
    if entry["state"] == "absent":
        return ensure_absent(module, Path(entry["path"]))
    if entry["state"] == "directory":
        return ensure_directory(module, entry)
    return ensure_file(module, entry, contents)


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    entries, contents_file = module.params["files"], module.params["contents_file"]
    if not contents_file and any(entry["checksum"] and is_outdated(entry) for entry in entries):
        module.exit_json(changed=False, needs_contents=True)
    contents = json.loads(Path(contents_file).read_text()) if contents_file else {}

    diffs = {}
    for entry in entries:
        path = entry["path"]
        try:
            if diff := ensure(module, entry, contents):
                diffs[path] = diff | {"before_header": path, "after_header": path}
        except OSError as error:
            module.fail_json(msg=f"Cannot update {path}: {error}")
    module.exit_json(changed=bool(diffs), changed_paths=list(diffs), diff=list(diffs.values()) if module._diff else [])


if __name__ == "__main__":
    main()
