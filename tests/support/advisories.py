"""The real osv-scanner, and an offline database of made-up advisories."""

import json
import zipfile
from pathlib import Path

from tests.support.conda_forge import install


def install_scanner(place: Path) -> str:
    """Install osv-scanner and return its path."""
    return install("osv-scanner", place, "2.2.2")


def write_database(place: Path, fixed_in: dict[str, str | None]) -> str:
    """Write an offline OSV database in which each package has the advisory TEST-<package>, with the alias
    CVE-<package>.
    """
    (place / "osv-scanner/PyPI").mkdir(parents=True, exist_ok=True)
    with zipfile.ZipFile(place / "osv-scanner/PyPI/all.zip", "w") as archive:
        for name, fixed in fixed_in.items():
            events = [{"introduced": "0"}, *([{"fixed": fixed}] if fixed else [])]
            affected = {
                "package": {"ecosystem": "PyPI", "name": name},
                "ranges": [{"type": "ECOSYSTEM", "events": events}],
            }
            archive.writestr(
                f"{name}.json", json.dumps({"id": f"TEST-{name}", "aliases": [f"CVE-{name}"], "affected": [affected]})
            )
    return str(place)
