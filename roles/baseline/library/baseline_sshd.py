#!/usr/bin/python
"""Reads the state of the SSH server and of root's account, in one round trip.

Changes nothing. Warns if another file overrides Holdfast's login settings.

Returns:
    config (str): Holdfast's drop-in; empty if it is missing or has the wrong owner or mode.
    pending (bool): Whether an interrupted run left a change unconfirmed.
    root_login (bool): Whether the last confirmed drop-in lets root log in.
    root_locked (bool): Whether root's password is locked.
    has_penalties (bool): Whether sshd knows PerSourcePenaltyExemptList.
    host_keys (list): The server's public keys as type and base64 text.
    obstacle (str): Why a restart of sshd would lock the user out; empty if nothing is known.
"""

from __future__ import annotations

import subprocess
from fnmatch import fnmatchcase
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "user": {"type": "str", "required": True},  # the user that Ansible connects as
}

CONFIG = Path("/etc/ssh/sshd_config.d/10-holdfast.conf")
#: Exists while an SSH change is unconfirmed. holdfast-ssh-change creates it.
PENDING = Path("/etc/ssh/holdfast-rollback")
LOGIN_SETTINGS = ("permitrootlogin", "passwordauthentication", "kbdinteractiveauthentication", "authenticationmethods")

Settings = dict[str, list[str]]


def parse(text: str) -> Settings:
    """Parses a drop-in, or the output of `sshd -T`, which uses an old name for prohibit-password."""
    settings: Settings = {}
    for name, *values in filter(
        None, map(str.split, text.replace("without-password", "prohibit-password").splitlines())
    ):
        settings.setdefault(name.lower(), []).extend(values)
    return settings


def excluding_list(settings: Settings, user: str, groups: list[str]) -> str:
    """The access list that excludes the user from every address, or an empty string."""
    for kind, names in (("Users", [user]), ("Groups", groups)):
        denied = settings.get(f"deny{kind.lower()}", [])
        allowed = settings.get(f"allow{kind.lower()}", [])
        allowed = allowed + [pattern.rpartition("@")[0] for pattern in allowed]  # USER@HOST may match
        if any(fnmatchcase(name, pattern) for name in names for pattern in denied):
            return f"Deny{kind}"
        if allowed and not any(fnmatchcase(name, pattern) for name in names for pattern in allowed):
            return f"Allow{kind}"
    return ""


def groups_of(user: str) -> list[str]:
    return subprocess.run(
        ["id", "--groups", "--name", "--zero", user], capture_output=True, text=True, check=False
    ).stdout.split("\0")


def public_keys(private_files: list[str]) -> list[str]:
    """Derives the public keys from the private ones, because the .pub files may be missing or outdated."""
    derived = (
        subprocess.run(["ssh-keygen", "-y", "-f", file], capture_output=True, text=True, check=False)
        for file in private_files
    )
    return [" ".join(done.stdout.split()[:2]) for done in derived if done.returncode == 0]


def read(path: Path) -> str:
    return path.read_text() if path.is_file() else ""


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    user, config, sshd = module.params["user"], read(CONFIG), module.get_bin_path("sshd", required=True)

    # sshd -T reads the files, so it shows edits that the server has not loaded yet. Rolling back our drop-in would not
    # undo those.
    code, output, error = module.run_command([sshd, "-T", "-C", f"user={user}"])
    effective, ours, obstacle = parse(output), parse(config), ""
    if code != 0:
        obstacle = f"sshd rejects its configuration: {' '.join(error.split())}"
    elif name := excluding_list(effective, user, groups_of(user)):
        obstacle = f"{name} excludes {user}"
    if overridden := [
        name for name in LOGIN_SETTINGS if code == 0 and name in ours and effective.get(name) != ours[name]
    ]:
        module.warn(
            f"Another file overrides {', '.join(overridden)} of {CONFIG}, because sshd uses the first value that it "
            f"reads. Find it with: grep -riE '{'|'.join(overridden)}|^Include' /etc/ssh/sshd_config*"
        )

    confirmed = parse(read(PENDING / CONFIG.name)) if PENDING.is_dir() else ours
    module.exit_json(
        changed=False,
        config=config if config and (CONFIG.stat().st_uid, CONFIG.stat().st_mode & 0o777) == (0, 0o600) else "",
        pending=PENDING.is_dir(),
        root_login=confirmed.get("permitrootlogin") == ["prohibit-password"],
        root_locked=any(line.startswith("root:!") for line in read(Path("/etc/shadow")).splitlines()),
        has_penalties=module.run_command([sshd, "-t", "-f", "/dev/null", "-o", "PerSourcePenaltyExemptList=127.0.0.1"])[
            0
        ]
        == 0,
        obstacle=obstacle,
        host_keys=public_keys(effective.get("hostkey", [])),
    )


if __name__ == "__main__":
    main()
