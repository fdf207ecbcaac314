"""Fixtures for the role scenarios: access to the scenario's container, and a way to rerun the role under test."""

import json
import os
import subprocess
from pathlib import Path

import pytest
import testinfra

SHARED = Path(__file__).resolve().parents[2] / "shared"


@pytest.fixture(scope="session")
def inventory() -> Path:
    file = Path(os.environ.get("MOLECULE_EPHEMERAL_DIRECTORY", ""), "inventory/instance.json")
    if not file.exists():
        pytest.exit(
            "The scenario has no container. Run molecule converge -s ROLE, then molecule verify -s ROLE.", returncode=1
        )
    return file


@pytest.fixture(scope="session")
def instance(inventory) -> dict[str, str]:
    return json.loads(inventory.read_text())["all"]["hosts"]["instance"]


@pytest.fixture(scope="session")
def address(instance) -> str:
    return instance["ansible_host"]


@pytest.fixture(scope="session")
def ca_file(instance) -> Path:
    return Path(instance["instance_state_directory"], "pki/ca.pem")


@pytest.fixture(scope="session")
def host(instance):
    """A testinfra host that runs commands as root through `docker exec`, which still works when a test blocks SSH."""
    return testinfra.get_host(f"docker://{instance['instance_container']}")


@pytest.fixture(scope="session")
def run_role(inventory):
    """Return a function that runs an entry point of the scenario's role with extra variables."""

    def run(entry_point: str = "main", **variables: object) -> subprocess.CompletedProcess[str]:
        command = [
            "ansible-playbook",
            SHARED / "entry_point.yml",
            "-i",
            inventory.parent,
            "-i",
            SHARED / "inventory.yml",
        ]
        return subprocess.run(
            [*command, "-e", json.dumps({"entry_point": entry_point, **variables})], capture_output=True, text=True
        )

    return run
