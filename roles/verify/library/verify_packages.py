#!/usr/bin/python
"""Checks the Python packages of a host's running containers for known vulnerabilities, with osv-scanner on the control
machine.
"""

import json
import re
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

#: A package with known vulnerabilities, which every scan must report. Otherwise a scanner with an empty database would
#: pass.
CANARY = ("pyyaml", "5.1")
#: The subdirectory of the offline database: from osv-scanner 2.5 on, and before.
LAYOUTS = ("osv-scalibr", "osv-scanner")
Package = tuple[str, str]


def offline_options(database: str, scratch: str) -> list[str]:
    """Links the newest database into `scratch` in every layout, so that any version of the scanner finds it."""
    archives = [path for name in LAYOUTS if (path := Path(database, name, "PyPI/all.zip")).is_file()]
    if not archives:
        raise ValueError(f"{database} has no PyPI/all.zip below {' or '.join(LAYOUTS)}: download the advisory database")
    newest = max(archives, key=lambda path: path.stat().st_mtime)
    for name in LAYOUTS:
        Path(scratch, name).symlink_to(newest.parents[1].absolute())
    return ["--offline", f"--local-db-path={scratch}"]  # 2.5.0 ignores OSV_SCANNER_LOCAL_DB_CACHE_DIRECTORY


def scan(packages: set[Package], scanner: str, database: str) -> dict[Package, list[dict[str, Any]]]:
    """The OSV advisories of each vulnerable package. Raises ValueError if the scan is incomplete."""
    entries = [
        {"package": {"name": name, "version": version, "ecosystem": "PyPI"}}
        for name, version in sorted({*packages, CANARY})
    ]
    with tempfile.TemporaryDirectory() as directory:
        lockfile = Path(directory, "packages.json")
        lockfile.write_text(json.dumps({"results": [{"packages": entries}]}))
        command = [scanner, "scan", "source", "--format=json", f"--lockfile=osv-scanner:{lockfile}"]
        command += offline_options(database, directory) if database else []
        done = subprocess.run(command, capture_output=True, text=True, timeout=300)
    if done.returncode not in (0, 1):  # 1: it found vulnerabilities
        raise ValueError(f"osv-scanner exited with {done.returncode}: {''.join(done.stderr.splitlines()[-1:])}")
    reported = [entry for result in json.loads(done.stdout)["results"] or [] for entry in result["packages"]]
    found = {
        (entry["package"]["name"], entry["package"]["version"]): entry.get("vulnerabilities", []) for entry in reported
    }
    if not found.pop(CANARY, None):
        raise ValueError("the advisory database is incomplete: download it again")
    return found


def has_fix(advisory: dict[str, Any]) -> bool:
    ranges = [span for affected in advisory["affected"] for span in affected.get("ranges", []) if span["type"] != "GIT"]
    return any("fixed" in event for span in ranges for event in span["events"])


def item(evidence: str, passed: bool = False, warning: bool = False) -> dict[str, Any]:
    title = "Python packages have no known vulnerability"
    return {"section": "Security", "item": title, "passed": passed, "warning": warning, "evidence": evidence}


def check(listing: dict[str, Any], scanner: str, database: str, ignored: list[str]) -> dict[str, Any]:
    """Scans the packages, and returns the checklist item.

    `listing`: the result of the task that lists the containers' .dist-info directories.
    """
    if not shutil.which(scanner):
        return item(f"NOT SCANNED: install {scanner} on the control machine; see docs/security.md", warning=True)
    # Skip the holdfast package: it does not come from PyPI, where its name may belong to another project.
    packages = set(re.findall(r"/(?!holdfast-)([^/-]+)-([^/]+)\.dist-info", listing["stdout"]))
    if listing["rc"] != 0 or not packages:
        return item(f"NOT SCANNED: {listing['stderr'][-200:] or 'no app container is running'}; run holdfast health")
    try:
        found = scan(packages, scanner, database)
    except (OSError, ValueError, KeyError, subprocess.TimeoutExpired) as error:
        return item(f"NOT SCANNED: {error}; see docs/security.md")
    findings = {
        f"{name} {version}: {advisory['id']}": has_fix(advisory)
        for (name, version), advisories in found.items()
        for advisory in advisories
        if {advisory["id"], *advisory.get("aliases", [])}.isdisjoint(ignored)
    }
    if not findings:
        return item(
            f"{len(packages)} packages scanned" + (f", ignoring {', '.join(ignored)}" if ignored else ""), passed=True
        )
    listed = ", ".join(finding if fixed else f"{finding} (no fix yet)" for finding, fixed in findings.items())
    return item(f"{listed}; upgrade Holdfast, or see docs/security.md", warning=not any(findings.values()))


def main() -> None:
    types = {"listing": "dict", "scanner": "path", "database": "path", "ignored": "list"}
    module = AnsibleModule(
        {name: {"type": kind, "required": True} for name, kind in types.items()}, supports_check_mode=True
    )
    module.exit_json(changed=False, checks=[check(**module.params)])


if __name__ == "__main__":
    main()
