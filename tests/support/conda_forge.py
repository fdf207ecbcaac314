"""Installs programs that only long tests need from conda-forge."""

import shutil
import subprocess
from pathlib import Path

from holdfast_cli.dev.programs import conda_forge_command

#: The programs whose package has another name.
PACKAGES = {"tofu": "opentofu"}


def install(program: str, place: Path, version: str = "") -> str:
    """Install the program below `place`, and return its path."""
    assert shutil.which("micromamba"), f"put micromamba on PATH: it installs {program}"
    package = PACKAGES.get(program, program) + (f"={version}" if version else "")
    subprocess.run(conda_forge_command(package, place / program), stdin=subprocess.DEVNULL, check=True)
    return str(place / program / "bin" / program)


def installed(program: str, place: Path) -> str:
    """Like `install`, unless the program is on PATH."""
    return shutil.which(program) or install(program, place)
