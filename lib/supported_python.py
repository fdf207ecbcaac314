"""Checks the control machine's Python version. Keep this module working on Python 3.8."""

from __future__ import annotations

import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
#: Same range as requires-python in pyproject.toml. The oldest is Debian 13's, and the newest is in .python-version.
OLDEST, NEWEST = (3, 13), (3, 15)
#: The supported interpreters' commands, newest first.
COMMANDS = [f"python3.{minor}" for minor in range(NEWEST[1], OLDEST[1] - 1, -1)]


def problem(program: str = sys.executable, version: tuple[int, ...] = sys.version_info[:2]) -> str:
    """Why Holdfast cannot use an interpreter, by default the running one; empty if it can."""
    if OLDEST <= version <= NEWEST:
        return ""
    found, oldest, newest = (".".join(map(str, each)) for each in (version, OLDEST, NEWEST))
    return f"{program} is Python {found}, but Holdfast needs Python {oldest} to {newest}"


def version_of(python: str, module: str = "sys") -> tuple[int, ...]:
    """The interpreter's major and minor version; empty if it does not run or lacks `module`."""
    if not shutil.which(python):
        return ()
    done = subprocess.run(
        [python, "-c", f"import sys, {module}; print('%d %d' % sys.version_info[:2])"], capture_output=True, text=True
    )
    return tuple(int(part) for part in done.stdout.split()) if done.returncode == 0 else ()


def find() -> str:
    """A supported interpreter, preferably the running one; empty if the machine has none."""
    if not problem():
        return sys.executable
    candidates = [os.environ.get("HOLDFAST_PYTHON", ""), f"{ROOT}/.venv/bin/python", *COMMANDS]
    return next((each for each in candidates if not problem(each, version_of(each))), "")


def restart_if_needed() -> None:
    """Run this script again with a supported interpreter. Under sudo, `python3` is often the system's older one."""
    if problem() and (python := find()):
        os.execvp(python, [python, *sys.argv])


def refuse_old_ansible() -> None:
    """Exit with code 2 if Ansible runs on a Python that cannot compile the plugins.

    It would only warn about a callback with a syntax error, and then run without the locks and the runbook gate.
    """
    if sys.version_info[:2] < OLDEST:
        venv, lock = (shlex.quote(str(ROOT / name)) for name in (".venv", "requirements.txt"))
        print(
            f"{problem()}. Nothing was changed.\nRecreate the environment, then start the run again:\n"
            f"  {COMMANDS[0]} -m venv --clear {venv} && {venv}/bin/pip install --require-hashes -r {lock}",
            file=sys.stderr,
        )
        raise SystemExit(2)
