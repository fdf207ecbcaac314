"""The real osv-scanner, and an offline database of made-up advisories."""

import json
import shutil
import subprocess
import zipfile
from pathlib import Path


def install_scanner(place: Path) -> str:
    """Install osv-scanner and return its path."""
    assert shutil.which("micromamba"), "put micromamba on PATH: it installs osv-scanner"
    subprocess.run(["micromamba", "create", "-yq", "--prefix", place / "osv", "--channel", "conda-forge", "osv-scanner=2.2.2"], check=True)
    return str(place / "osv/bin/osv-scanner")


def write_database(place: Path, fixed_in: dict[str, str | None]) -> str:
    """Write an offline OSV database in which each package has the advisory TEST-<package>, with the alias CVE-<package>."""
    (place / "osv-scanner/PyPI").mkdir(parents=True, exist_ok=True)
    with zipfile.ZipFile(place / "osv-scanner/PyPI/all.zip", "w") as archive:
        for name, fixed in fixed_in.items():
            events = [{"introduced": "0"}, *([{"fixed": fixed}] if fixed else [])]
            affected = {"package": {"ecosystem": "PyPI", "name": name}, "ranges": [{"type": "ECOSYSTEM", "events": events}]}
            archive.writestr(f"{name}.json", json.dumps({"id": f"TEST-{name}", "aliases": [f"CVE-{name}"], "affected": [affected]}))
    return str(place)
