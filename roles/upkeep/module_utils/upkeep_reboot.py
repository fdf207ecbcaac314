"""Whether a host needs a reboot. Shared by the module upkeep_look and, on the hosts, by holdfast-updates."""

import contextlib
import os
import re
from pathlib import Path

#: A line of /proc/PID/maps: executable, from a package's directories, and deleted. Captures the file's name.
DELETED_CODE = re.compile(
    r"^\S+ ..x. \S+ \S+ \S+ +/(?:usr|lib\w*|s?bin|opt)/(?:.*/)?(.+?)(?:\.dpkg-\w+)? \(deleted\)$", re.M
)
NAMED_FILES = 4


def text_of(path: Path) -> str:
    return path.read_text().strip() if path.is_file() else ""


def restart(top: Path, running: str) -> str:
    """Why the host needs a reboot: Debian asks for one, a newer kernel is installed, or processes run replaced code."""
    if (top / "run/reboot-required").exists():
        return ", ".join(sorted(set(text_of(top / "run/reboot-required.pkgs").split()))) or "requested by Debian"
    kernels = [path.name.removeprefix("vmlinuz-") for path in (top / "boot").glob("vmlinuz-*")]
    if kernels and running in kernels and running != max(kernels, key=numbers):
        return f"the kernel {running} is older than {max(kernels, key=numbers)}"
    replaced = replaced_code(top / "proc")
    more = f" and {len(replaced) - NAMED_FILES} more" if len(replaced) > NAMED_FILES else ""
    return f"processes still run the old {', '.join(replaced[:NAMED_FILES])}{more}" if replaced else ""


def replaced_code(proc: Path) -> list[str]:
    """Libraries and programs that were upgraded while in use. Debian does not write /run/reboot-required for those.

    Containers do not count: their code comes from images.
    """
    names: set[str] = set()
    for process in proc.glob("[0-9]*"):
        with contextlib.suppress(OSError):  # the process has exited
            if os.readlink(process / "ns/pid") == os.readlink(proc / "self/ns/pid"):
                names.update(DELETED_CODE.findall((process / "maps").read_text(errors="replace")))
    return sorted(names)


def numbers(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"[0-9]+", version)]
