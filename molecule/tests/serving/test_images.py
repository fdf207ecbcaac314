"""Each image has an accurate SBOM, and an image with a known vulnerability is not pushed."""

import json
import re
import subprocess

import pytest
import yaml

from tests.support import ROOT
from tests.support.lab.clients import play

IMAGES = {"app": "app_cp_1", "redis_node": "db_g1", "edge": "edge"}
LOCKED = ROOT / ".lab" / "images.lock.yml"
OLD = "sed -i '/^Package: libssl3t64/,/^Version:/s/^Version:.*/Version: 3.5.0-1/' /var/lib/dpkg/status"
NO_SOURCE = "rm -rf /etc/apt/sources.list /etc/apt/sources.list.d"
CHECK = """
- hosts: operations
  gather_facts: false
  become: true
  tasks:
    - ansible.builtin.import_role: {name: images, tasks_from: check}
"""


def sbom(name: str) -> dict:
    return json.loads((ROOT / ".lab" / "sbom" / f"{name}.cdx.json").read_text())


@pytest.mark.parametrize("name", IMAGES)
def test_sbom_matches_the_installed_packages(lab, name):
    written = sbom(name)
    assert (written["bomFormat"], written["specVersion"]) == ("CycloneDX", "1.6")
    installed = lab.host("lab-a1").check_output(
        "docker exec %s dpkg-query --show --showformat=%s", IMAGES[name], r"${Package} ${Version}\n"
    )
    debian = {f"{c['name']} {c['version']}" for c in written["components"] if c["purl"].startswith("pkg:deb/")}
    assert debian == set(installed.split("\n"))
    python = {c["name"].lower() for c in written["components"] if c["purl"].startswith("pkg:pypi/")}
    assert {"flask", "redis", "holdfast"} <= python if name == "app" else not python


@pytest.fixture
def derived(lab):
    """Yield a function that builds a variant of the app image with one extra RUN command.

    The variants are removed afterwards.
    """
    host, made = lab.host("lab-ops1"), []
    service = yaml.safe_load(LOCKED.read_text())["app"]

    def make(name: str, command: str) -> str:
        file = f"FROM {service}\nUSER 0\nRUN {command}\n"
        host.check_output("printf %s | docker build --quiet --tag %s -", file, name)
        made.append(name)
        return name

    yield make
    for name in made:
        host.run("docker rmi %s", name)


@pytest.fixture
def check(tmp_path):
    """A function that runs the vulnerability check of role `images` on an image on the operations host."""

    def run(reference: str, **variables) -> subprocess.CompletedProcess:
        playbook = tmp_path / "check.yml"
        playbook.write_text(CHECK)
        given = {
            "images_checked": {"name": "derived", "reference": reference},
            "images_sbom_directory": str(tmp_path),
            **variables,
        }
        return play(playbook, variables=given, ANSIBLE_ROLES_PATH=str(ROOT / "roles"))

    return run


@pytest.mark.long
def test_image_check_fails_on_a_pending_security_update_or_an_outdated_package(derived, check):
    done = check(
        derived("old", OLD),
        images_fixed_versions=[{"name": "bash", "version": "99"}, {"name": "not-there", "version": "1"}],
    )
    output = re.sub(r"\s+", " ", done.stdout)
    assert done.returncode == 2, done.stdout
    assert re.search(r"libssl3t64 3\.5\.0-1 \(needs 3\.5\.\S+\)", output), output
    assert re.search(r"bash \S+ \(needs 99\)", output), output
    assert "not-there" not in output.split("vulnerable packages:", 1)[1]


@pytest.mark.long
def test_image_check_fails_without_a_source_of_security_updates(derived, check):
    done = check(derived("no-source", NO_SOURCE))
    assert done.returncode == 2, done.stdout
    assert "no source of Debian's security updates" in done.stdout, done.stdout


@pytest.mark.long
def test_image_check_runs_an_installed_scanner(lab, check):
    """A fake trivy shows that the role finds the scanner, passes --exit-code 1, and honors the result."""
    host, image = lab.host("lab-ops1"), yaml.safe_load(LOCKED.read_text())["app"]
    host.check_output(
        "printf '#!/bin/sh\\necho \"$@\" > /tmp/scanned; exit 1\\n' > /usr/local/bin/trivy; "
        "chmod 0755 /usr/local/bin/trivy"
    )
    try:
        assert check(image).returncode == 2
        assert host.check_output("cat /tmp/scanned").endswith(
            f"--exit-code 1 --ignore-unfixed --severity HIGH,CRITICAL {image}"
        )
    finally:
        host.check_output("rm /usr/local/bin/trivy")
    assert check(image).returncode == 0
