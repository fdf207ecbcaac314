"""Which Holdfast this is: the package's version where it is installed, else what Git says about the checkout."""

import contextlib
import subprocess

from . import paths


def version() -> str:
    """For --version: the nearest tag, or the short commit."""
    return _describe("--tags")


def commit() -> str:
    """For a run's record: the full commit. A package's version contains the commit too."""
    return _describe("--exclude=*", "--abbrev=40")


def _describe(*options: str) -> str:
    if not (paths.ROOT / ".git").exists():  # Git would describe whatever repository surrounds the package
        from importlib import metadata  # slow to import

        with contextlib.suppress(metadata.PackageNotFoundError):
            return metadata.version("holdfast-deploy")
        return "unknown"
    git = ["git", "-C", str(paths.ROOT), "--no-optional-locks"]
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        name = subprocess.run([*git, "describe", "--always", *options], capture_output=True, text=True, check=True, timeout=10).stdout
        # Not `describe --dirty`: it rewrites the index, which under sudo would then belong to root.
        changed = subprocess.run([*git, "diff", "--quiet", "HEAD"], capture_output=True, check=False, timeout=10).returncode
        return name.strip() + ("-dirty" if changed else "")
    return "unknown"
