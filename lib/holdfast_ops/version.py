"""Holdfast's version. The build backend runs this file standalone, so it imports nothing from the project."""

import contextlib
import os
import runpy
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def version() -> str:
    """The installed package's version, or the one that a package built from this tree would get."""
    if (ROOT / "pyproject.toml").exists():
        return source_version()
    from importlib import metadata  # slow to import

    with contextlib.suppress(metadata.PackageNotFoundError):
        return metadata.version("holdfast-deploy")
    return "unknown"


def source_version() -> str:
    """The release, such as `0.2.0`.

    Any commit but the tagged one adds its time and hash: `0.2.0+20261226093000.g3f2a91c2`.

    The suffix is needed because pip does not replace a package with one of the same version. The time orders commits
    even in a shallow clone.
    """
    release: str = runpy.run_path(str(ROOT / "app/src/holdfast/__init__.py"))["__version__"]
    head = _git("log", "-1", "--abbrev=8", "--date=format-local:%Y%m%d%H%M%S", "--format=%cd.g%h")
    if not head:
        return release
    if _dirty():
        return f"{release}+{head}.dirty"
    return release if _git("tag", "--points-at", "HEAD", f"v{release}") else f"{release}+{head}"


def commit() -> str:
    """Identify this code for a run record: the full commit hash in a checkout, otherwise the package version."""
    head = _git("rev-parse", "HEAD")
    return head + ("-dirty" if _dirty() else "") if head else version()


def _dirty() -> bool:
    # Not `describe --dirty`: it rewrites the index, which under sudo would then belong to root.
    return bool(_git("status", "--porcelain", "--untracked-files=no"))


def _git(*arguments: str) -> str:
    """Run Git in this tree and return its output. Return an empty string if Git fails or this is not a Git checkout."""
    if (ROOT / ".git").exists():  # otherwise Git would describe whatever repository surrounds this tree
        command = ["git", "-C", str(ROOT), "--no-optional-locks", "-c", "log.showSignature=false", *arguments]
        with contextlib.suppress(OSError, subprocess.SubprocessError):
            return subprocess.check_output(
                command, env=os.environ | {"TZ": "UTC"}, stderr=subprocess.DEVNULL, text=True, timeout=10
            ).strip()
    return ""
