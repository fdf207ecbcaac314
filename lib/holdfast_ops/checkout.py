"""Decides whether an inventory's checkout has everything that was last deployed.

A deployment leaves a description of its checkout on the hosts. Another checkout is current if its files equal the
deployed files, if they did in a later commit, or if it contains the deployed commit and no uncommitted change was
deployed. Comparing files as well as commits is what lets a squash merge, a shallow clone, or changes that were
committed after the deployment pass.
"""

import contextlib
import getpass
import hashlib
import json
import os
import re
import shlex
import socket
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from . import paths
from .version import version

#: Files that no playbook reads: reports, documentation, hidden files, editors' leftovers, and secrets that must not be
#: committed.
UNREAD = re.compile(
    r"^(sbom|monitoring)/|(^|/)(\.|__pycache__/)|(~|\.(md|txt|orig|bak|old|new|retry|token)|^kit\.ini)$"
)
#: Paths that must be committed, because other operators need them.
SHARED = ("pki", "operators", "known_hosts", "group_vars/all/vault.yml")
MAX_COMMITS = 200
Files = dict[str, str]  # path -> Git's object ID


def git(directory: Path, *arguments: str, stdin: str = "") -> str | None:
    """Run Git in `directory` and return its output, or None if Git fails or is not installed."""
    command = ["git", "-C", str(directory), "--no-optional-locks", "-c", "log.showSignature=false", *arguments]
    # Drop these variables: inside a Git hook they hold relative paths, which would be wrong in `directory`.
    environment = {
        name: value for name, value in os.environ.items() if name not in ("GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE")
    }
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        options: dict[str, Any] = {"capture_output": True, "errors": "surrogateescape", "timeout": 30, "check": True}
        return str(subprocess.run(command, input=stdin, env=environment, **options).stdout)
    return None


def committed_files(directory: Path, commit: str) -> Files:
    entries = [
        entry.split(maxsplit=3) for entry in (git(directory, "ls-tree", "-rz", commit) or "").split("\0") if entry
    ]
    return {path: blob for mode, _, blob, path in entries if mode.startswith("100") and not UNREAD.search(path)}


def working_files(directory: Path) -> Files:
    listed = (git(directory, "ls-files", "-z", "--cached", "--others", "--exclude-standard") or "").split("\0")
    names = [
        name
        for name in listed
        if not UNREAD.search(name) and (directory / name).is_file() and not (directory / name).is_symlink()
    ]
    return dict(zip(names, (git(directory, "hash-object", "--", *names) or "").split(), strict=False))


def digest(files: Files) -> str:
    return hashlib.sha256(json.dumps(files, sort_keys=True).encode()).hexdigest()


def release() -> dict[str, Any]:
    """Identify this Holdfast release for `is_older`: the version of an installed package, or the commit time of a
    checkout.
    """
    if paths.INSTALLED:
        return {"version": version()}
    return {"committed": int(git(paths.ROOT, "log", "-1", "--format=%ct") or 0)}


def describe(directory: Path) -> dict[str, Any]:
    """Describe the inventory's checkout, for storing on the hosts.

    `commit` is the last commit that changed the inventory, or empty outside Git.
    """
    source = f"{os.environ.get('SUDO_USER') or getpass.getuser()}@{socket.gethostname()}:{directory.resolve()}"
    described = {"source": source, "holdfast": release(), "commit": ""}
    if not (last := git(directory, "log", "-1", "--format=%H %ct", "--", ".")):
        return described
    commit, seconds = last.split()
    old, new = committed_files(directory, commit), working_files(directory)
    uncommitted = sorted(path for path in old | new if old.get(path) != new.get(path))
    return described | {"commit": commit, "committed": int(seconds), "files": digest(new), "uncommitted": uncommitted}


def staleness(directory: Path, deployed: Mapping[str, Any]) -> str:
    """What this checkout lacks and how to get it, or an empty string.

    `deployed` is the newest description from the hosts.
    """
    ours = describe(directory)
    if is_older(ours["holdfast"], deployed.get("holdfast", {})):
        return (
            f"{deployed['source']} deployed with a newer Holdfast than this one. "
            "Upgrade it with pip, or with git pull in a checkout."
        )
    if not re.fullmatch("[0-9a-f]+", deployed.get("commit", "")) or deployed["files"] == ours.get("files"):
        return ""
    commit, git_here = deployed["commit"], f"git -C {shlex.quote(str(directory))}"
    lead = f"{deployed['source']} deployed commit {commit[:12]} of the inventory"
    if not ours["commit"]:
        return (
            f"{lead}, but {directory} has no Git history to compare it with (see {git_here} log). "
            "Work in a clone of the repository."
        )

    # Empty if HEAD has the commit or a rebased copy of it; None if the commit is unknown here.
    missing = git(directory, "rev-list", "--cherry-pick", "--left-only", f"{commit}...HEAD", "--", ".")
    if missing == "" and (not deployed["uncommitted"] or deployed["source"] == ours["source"]):
        return ""
    # Look for the deployed files only in later commits. An earlier match proves nothing: the deployment may have
    # reverted to old files.
    since = f"--max-age={deployed['committed']}" if missing is None else f"^{commit}"
    later = (git(directory, "rev-list", f"--max-count={MAX_COMMITS}", since, "HEAD", "--", ".") or "").split()
    if any(digest(committed_files(directory, each)) == deployed["files"] for each in later):
        return ""
    if missing == "":
        changes = ", ".join(deployed["uncommitted"])
        return (
            f"{lead} with uncommitted changes to {changes}. Have them committed and pushed there, then run: "
            f"{git_here} pull"
        )
    if git(directory, "rev-parse", "--is-shallow-repository") == "true\n":
        return f"{lead}, which this shallow clone lacks. Run: {git_here} pull --unshallow"
    return f"{lead}, which this checkout lacks. Have it pushed if it is not, then run: {git_here} pull"


def is_older(ours: Mapping[str, Any], theirs: Mapping[str, Any]) -> bool:
    """Whether our release is older than theirs. False for a package and a checkout, which cannot be compared."""
    if "version" in ours and "version" in theirs:
        from packaging.version import InvalidVersion, Version  # a dependency of Ansible

        with contextlib.suppress(InvalidVersion):
            mine, other = Version(ours["version"]), Version(theirs["version"])
            if mine.public != other.public or not (mine.local and other.local):
                return Version(mine.public) < Version(other.public)
            # a local version starts with the commit time
            return mine.local.partition(".")[0] < other.local.partition(".")[0]
    return bool(0 < ours.get("committed", 0) < theirs.get("committed", 0))


def reminder(directory: Path) -> str:
    """What the operator must do so that colleagues get this deployment, or an empty string."""
    described = describe(directory)
    if not described["commit"]:
        return f"Commit {directory} to a Git repository and push it. It holds the CA and the vault, both encrypted."
    if ignored := (
        git(directory, "ls-files", "--others", "--ignored", "--exclude-standard", "--", *SHARED) or ""
    ).split():
        return (
            "Git ignores files that other operators need. Run: "
            f"git -C {shlex.quote(str(directory))} add --force {' '.join(ignored)}"
        )
    changes = ", ".join(described["uncommitted"])
    return (
        changes
        and f"Commit and push {changes} in {directory}. Until then, playbooks refuse to run from other checkouts."
    )
