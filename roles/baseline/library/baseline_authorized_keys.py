#!/usr/bin/python
"""Keeps the operators' keys in a user's authorized_keys file, and leaves all other keys alone."""

from __future__ import annotations

import base64
import hashlib
import os
import pwd
import re
import tempfile
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: baseline_authorized_keys
short_description: Installs the operators' SSH keys and removes those of former operators
description:
  - A managed key has the comment C(holdfast:NAME). A listed key that is already there becomes managed and keeps its options.
  - Only managed keys are removed. Warns about other keys.
options:
  user: {type: str, required: true, description: The account that operators log in to.}
  operators: {type: dict, required: true, description: Each operator's name by public key (type and base64 text).}
author: Holdfast
"""
EXAMPLES = "- baseline_authorized_keys: {user: admin, operators: {ssh-ed25519 AAAAC3Nz...: anna}}"
RETURN = "removed: {type: dict, returned: success, description: The operator's name by fingerprint for each key that is removed.}"

MARK = "holdfast:"
LINE = re.compile(r'\s*(?P<options>(?!#)(?:[^\s"]|"(?:\\.|[^"\\])*")+\s+)??(?P<type>[\w@.-]+)\s+(?P<blob>AAAA[\w+/=]+)\s*(?P<comment>.*)')


def fingerprint(blob: str) -> str:
    return "SHA256:" + base64.b64encode(hashlib.sha256(base64.b64decode(blob)).digest()).decode().rstrip("=")


def updated(lines: list[str], operators: dict[str, str]) -> tuple[list[str], dict[str, str], list[str]]:
    """Returns the new lines, the removed keys as {fingerprint: name}, and the comments of the keys that are not managed."""
    result, removed, others, missing = [], {}, [], dict(operators)
    for line in lines:
        found = LINE.fullmatch(line)
        if not found:
            result.append(line)
        elif (key := f"{found['type']} {found['blob']}") in operators:
            result.append(f"{found['options'] or ''}{key} {MARK}{operators[key]}")
            missing.pop(key, None)
        elif found["comment"].startswith(MARK):
            removed[key] = found["comment"].removeprefix(MARK)
        else:
            result.append(line)
            others.append((key, line, found["comment"] or found["type"]))
    copies = {line for key, line, _ in others if key in removed}  # ssh-copy-id or cloud-init may have added a removed key again
    result = [line for line in result if line not in copies] + [f"{key} {MARK}{name}" for key, name in missing.items()]
    unmanaged = [comment for key, _, comment in others if key not in removed]
    return result, {fingerprint(key.split()[1]): name for key, name in removed.items()}, unmanaged


def keys_file(module: AnsibleModule, account: pwd.struct_passwd) -> Path | None:
    """The first file that sshd reads for the account."""
    _, settings, _ = module.run_command([module.get_bin_path("sshd", required=True), "-T", "-C", f"user={account.pw_name}"])
    name = next(iter(re.findall(r"(?m)^authorizedkeysfile (\S+)", settings)), ".ssh/authorized_keys")
    tokens = {"h": account.pw_dir, "u": account.pw_name, "U": str(account.pw_uid), "%": "%"}
    return None if name == "none" else Path(account.pw_dir, re.sub("%([huU%])", lambda token: tokens[token[1]], name)).resolve()


def write(path: Path, text: str, account: pwd.struct_passwd) -> None:
    """Atomically, so that a full disk or a power loss locks nobody out."""
    if not path.parent.exists():
        path.parent.mkdir(mode=0o700)
        os.chown(path.parent, account.pw_uid, account.pw_gid)
    old = path.stat() if path.exists() else None
    with tempfile.NamedTemporaryFile("w", dir=path.parent, prefix=".holdfast-", errors="surrogateescape", delete=False) as new:
        new.write(text)
        new.flush()
        os.fchown(new.fileno(), *((old.st_uid, old.st_gid) if old else (account.pw_uid, account.pw_gid)))
        os.fchmod(new.fileno(), old.st_mode & 0o777 if old else 0o600)
        os.fsync(new.fileno())
    Path(new.name).replace(path)


def main() -> None:
    options = {"user": {"type": "str", "required": True}, "operators": {"type": "dict", "required": True}}
    module = AnsibleModule(argument_spec=options, supports_check_mode=True)
    account, operators = pwd.getpwnam(module.params["user"]), module.params["operators"]
    path = keys_file(module, account)
    if path is None:
        if operators:
            module.fail_json(msg="sshd has AuthorizedKeysFile none, so it would ignore the operators' keys. Enable it, or remove the keys.")
        module.exit_json(changed=False, removed={})
        return
    before = path.read_text(errors="surrogateescape").splitlines() if path.exists() else []
    after, removed, unmanaged = updated(before, operators)
    if operators and unmanaged:
        module.warn(f"{path} has keys that belong to no operator: {', '.join(unmanaged)}. Add them to operators/, or delete them there.")
    old, new = ("".join(f"{line}\n" for line in lines) for lines in (before, after))
    if new != old and not module.check_mode:
        write(path, new, account)
    module.exit_json(changed=new != old, removed=removed, diff={"before": old, "after": new})


if __name__ == "__main__":
    main()
