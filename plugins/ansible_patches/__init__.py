"""Every patch to ansible-core and Mitogen, and the one version check that guards them. See docs/dependencies.md.

On an untested release the optional patches stay off, and runbooks and deployments refuse to start. Releases are
compared by minor series: a security update must not block a failover. This module imports no Ansible internals, so it
loads on any release.
"""

from __future__ import annotations

import importlib.metadata
import shlex
import sys
from pathlib import Path

from ansible import release

TESTED = {"ansible-core": {(2, 22)}, "mitogen": {(0, 3)}}
ROOT = Path(__file__).resolve().parents[2]


def series(package: str = "ansible-core") -> tuple[int, ...]:
    """The major and minor version that is installed; empty if the package is missing."""
    try:
        version = release.__version__ if package == "ansible-core" else importlib.metadata.version(package)
    except importlib.metadata.PackageNotFoundError:
        return ()
    return tuple(int(part) for part in version.split(".")[:2])


def is_tested(package: str = "ansible-core") -> bool:
    return series(package) in TESTED[package]


def require_tested() -> None:
    """Exit with code 2 on an untested ansible-core.

    Ansible turns any other exception from a callback into a warning and carries on.
    """
    if is_tested():
        return
    known = ", ".join(f"{major}.{minor}" for major, minor in sorted(TESTED["ansible-core"]))
    print(
        f"Holdfast is not tested with ansible-core {release.__version__} (tested: {known}), "
        "so its locks might not hold, and a failed phase might not stop a run. Nothing was changed.\n"
        f"Install the pinned version, then start the run again with holdfast-deploy:\n  {_install_command()}",
        file=sys.stderr,
    )
    raise SystemExit(2)


def _install_command() -> str:
    # installed by pip, which keeps the package and restores its pinned dependencies
    if not (ROOT / "requirements.txt").exists():
        return shlex.join(
            [
                sys.executable,
                "-m",
                "pip",
                "install",
                f"holdfast-deploy=={importlib.metadata.version('holdfast-deploy')}",
            ]
        )
    pip = ROOT / ".venv/bin/pip"
    install = shlex.join([str(pip), "install", "--require-hashes", "-r", str(ROOT / "requirements.txt")])
    return install if pip.exists() else f"python3 -m venv {shlex.quote(str(ROOT / '.venv'))} && {install}"
