#!/usr/bin/python
"""Keeps the operators' keys in a user's authorized_keys file, and leaves all other keys alone.

A managed key has the comment `holdfast:NAME`. A listed key that is already there becomes managed and keeps its options.
Only managed keys are removed. Warns about other keys.
A removed key is recorded as `holdfast-revoked:NAME`, and is removed again if it returns.
A listed key from Google's guest agent gets a managed copy. Once removed, it is also blocked, because the agent restores
it.

Returns:
    removed (dict): The operator's name by fingerprint for each key that is removed.
"""

from __future__ import annotations

import base64
import hashlib
import os
import pwd
import re
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "user": {"type": "str", "required": True},  # the account that operators log in to
    "operators": {"type": "dict", "required": True},  # each operator's name by public key (type and base64 text)
}

MARK = "holdfast:"
LINE = re.compile(
    r'\s*(?P<options>(?!#)(?:[^\s"]|"(?:\\.|'
    r'[^"\\])*")+\s+)??(?P<type>[\w@.-]+)\s+(?P<blob>AAAA[\w+/=]+)\s*(?P<comment>.*)'
)
REVOKED = "holdfast-revoked:"
RECORD = re.compile(rf"(?P<options># )(?P<type>\S+) (?P<blob>\S+) (?P<comment>{REVOKED}.*)")
#: At every start, Google's guest agent deletes the line after each of these markers, and appends the keys from the
#: metadata.
GOOGLE = "# Added by Google"
#: The options that disable a revoked key. sshd uses the first line that matches a key, so they override a copy that is
#: appended later.
BLOCK = 'restrict,command="echo This key was revoked. >&2; exit 1" '


class Entry(NamedTuple):
    lines: list[str]
    key: str = ""
    options: str = ""
    comment: str = ""
    from_google: bool = False


def fingerprint(blob: str) -> str:
    return "SHA256:" + base64.b64encode(hashlib.sha256(base64.b64decode(blob)).digest()).decode().rstrip("=")


def parse(lines: list[str]) -> Iterator[Entry]:
    """Parses authorized_keys into entries, joining each "Added by Google" marker with its key.

    A marker without a key is dropped, because Google's agent would delete the next key that is added after it.
    """
    marked = False
    for line in lines:
        if found := LINE.fullmatch(line) or RECORD.fullmatch(line):
            key = f"{found['type']} {found['blob']}"
            yield Entry([GOOGLE, line] if marked else [line], key, found["options"] or "", found["comment"], marked)
        elif line != GOOGLE:
            yield Entry([line])
        marked = line == GOOGLE or (marked and not line)


def revoked_keys(entries: list[Entry], operators: dict[str, str]) -> dict[str, str]:
    """Returns {key: former operator's name} for the keys that Holdfast manages but `operators` no longer has."""
    ours = (entry for entry in entries if entry.comment.startswith((MARK, REVOKED)))
    return {entry.key: entry.comment.partition(":")[2] for entry in ours if entry.key not in operators}


def updated(lines: list[str], operators: dict[str, str]) -> tuple[list[str], dict[str, str], list[str]]:
    """Returns the new lines, the removed keys as {fingerprint: name}, and the comments of the keys that are not
    managed.
    """
    entries = list(parse(lines))
    revoked = revoked_keys(entries, operators)
    blocked = {entry.key for entry in entries if entry.from_google or entry.options == BLOCK}
    result = [f"{BLOCK if key in blocked else '# '}{key} {REVOKED}{name}" for key, name in revoked.items()]
    removed, unmanaged, missing, options = {}, [], dict(operators), {}
    for entry in entries:
        if entry.comment.startswith(REVOKED):
            continue
        if entry.key in revoked:
            removed[fingerprint(entry.key.split()[1])] = revoked[entry.key]
        elif entry.key in operators and not entry.from_google:
            result.append(f"{entry.options}{entry.key} {MARK}{operators[entry.key]}")
            missing.pop(entry.key, None)
        else:
            result += entry.lines
            options[entry.key] = entry.options
            if entry.key and entry.key not in operators:
                unmanaged.append(entry.comment or entry.key.split()[0])
    return result + [f"{options.get(key, '')}{key} {MARK}{name}" for key, name in missing.items()], removed, unmanaged


def returning(lines: list[str], operators: dict[str, str]) -> list[str]:
    """The former operators whose revoked keys are reinstalled by another tool, such as Google's guest agent."""
    entries = list(parse(lines))
    recorded = {entry.key for entry in entries if entry.comment.startswith(REVOKED)}
    keys = {
        entry.key
        for entry in entries
        if entry.from_google or (entry.key in recorded and not entry.comment.startswith(REVOKED))
    }
    return sorted({name for key, name in revoked_keys(entries, operators).items() if key in keys})


def keys_file(module: AnsibleModule, account: pwd.struct_passwd) -> Path | None:
    """The first authorized_keys file that sshd reads for the account, or None if it reads none."""
    _, settings, _ = module.run_command(
        [module.get_bin_path("sshd", required=True), "-T", "-C", f"user={account.pw_name}"]
    )
    name = next(iter(re.findall(r"(?m)^authorizedkeysfile (\S+)", settings)), ".ssh/authorized_keys")
    tokens = {"h": account.pw_dir, "u": account.pw_name, "U": str(account.pw_uid), "%": "%"}
    return (
        None
        if name == "none"
        else Path(account.pw_dir, re.sub("%([huU%])", lambda token: tokens[token[1]], name)).resolve()
    )


def write(path: Path, text: str, account: pwd.struct_passwd) -> None:
    """Replaces the file atomically, so that a full disk or a power loss locks nobody out."""
    if not path.parent.exists():
        path.parent.mkdir(mode=0o700)
        os.chown(path.parent, account.pw_uid, account.pw_gid)
    old = path.stat() if path.exists() else None
    with tempfile.NamedTemporaryFile(
        "w", dir=path.parent, prefix=".holdfast-", errors="surrogateescape", delete=False
    ) as new:
        new.write(text)
        new.flush()
        os.fchown(new.fileno(), *((old.st_uid, old.st_gid) if old else (account.pw_uid, account.pw_gid)))
        os.fchmod(new.fileno(), old.st_mode & 0o777 if old else 0o600)
        os.fsync(new.fileno())
    Path(new.name).replace(path)


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    account, operators = pwd.getpwnam(module.params["user"]), module.params["operators"]
    path = keys_file(module, account)
    if path is None:
        if operators:
            module.fail_json(
                msg=(
                    "sshd has AuthorizedKeysFile none, so it would ignore the operators' keys. "
                    "Enable it, or remove the keys."
                )
            )
        module.exit_json(changed=False, removed={})
        return
    before = path.read_text(errors="surrogateescape").splitlines() if path.exists() else []
    after, removed, unmanaged = updated(before, operators)
    if operators and unmanaged:
        module.warn(
            f"{path} has keys that belong to no operator: {', '.join(unmanaged)}. "
            "Add them to operators/, or delete them there."
        )
    if names := returning(before, operators):
        module.warn(
            f"Something else, probably the provider's agent, adds the revoked key of {', '.join(names)} to {path}. "
            "Replace it with a current operator's key in the project's and the instance's metadata. "
            "Do not just delete it there: Google's agent removes all keys and sudo from an account that has no key "
            "left in the metadata."
        )
    old, new = ("".join(f"{line}\n" for line in lines) for lines in (before, after))
    if new != old and not module.check_mode:
        write(path, new, account)
    module.exit_json(changed=new != old, removed=removed, diff={"before": old, "after": new})


if __name__ == "__main__":
    main()
