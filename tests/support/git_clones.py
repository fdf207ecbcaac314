"""Git helpers for tests in which several operators share an inventory."""

import os
import subprocess
from pathlib import Path

IDENTITY = {
    f"GIT_{who}_{part}": value
    for who in ("AUTHOR", "COMMITTER")
    for part, value in (("NAME", "Anna"), ("EMAIL", "a@example.net"))
}


def git(directory: Path, *arguments: str | Path, **variables: str) -> str:
    env = os.environ | IDENTITY | {"GIT_CONFIG_GLOBAL": os.devnull} | variables
    return subprocess.run(
        ["git", "-C", directory, *arguments], env=env, stdout=subprocess.PIPE, text=True, check=True
    ).stdout


def commit(directory: Path, **variables: str) -> None:
    """Commit all files, creating the repository if necessary."""
    git(directory, "init", "--quiet")
    git(directory, "add", "--all")
    git(directory, "commit", "--quiet", "--allow-empty", "--message=Edit", **variables)


def clone(source: Path, target: Path, *options: str) -> Path:
    git(source, "clone", "--quiet", *options, source.as_uri(), target)
    return target
