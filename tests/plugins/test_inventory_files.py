"""An unreadable variables file is reported by path and cause.

Its content is never shown, because it may hold secrets.
"""

import shutil
from pathlib import Path

import pytest

from tests.support import ROOT
from tests.support.loaded_ansible import playbook

SECRET = "9f1c4a77e0b24d5c8a3e"


@pytest.mark.parametrize(
    ("content", "expected"),
    [
        (f"vault_mine: {SECRET}\n\tx: 1\n".encode(), ":2:1 cannot be read: YAML parsing failed: Tabs"),
        (f"# Frau Müller\nvault_mine: {SECRET}\n".encode("cp1252"), " cannot be read: It is not valid UTF-8"),
        (f"vault_mine: {SECRET}\n".encode("utf-16"), " cannot be read: It is not valid UTF-8"),
    ],
    ids=["tab", "cp1252", "utf-16"],
)
def test_an_unreadable_file_is_reported_with_the_cause(tmp_path, content, expected):
    assert f"{tmp_path}/mine/group_vars/all/notes.yml{expected}" in refused(tmp_path, content)


def test_a_missing_vault_password_is_reported_with_the_fix(tmp_path):
    output = refused(tmp_path, f"$ANSIBLE_VAULT;1.1;AES256\n{SECRET}\n".encode())
    assert f'export ANSIBLE_VAULT_PASSWORD_FILE="$({ROOT}/bin/vault-password)"' in output


def refused(place: Path, content: bytes) -> str:
    """Run preflight with a variables file of this content, and return the error output."""
    shutil.copytree(ROOT / "inventories/production", place / "mine")
    (place / "mine/group_vars/all/notes.yml").write_bytes(content)
    done = playbook(
        "playbooks/preflight.yml",
        "-i",
        place / "mine",
        "--limit",
        "ops1.example.net",
        ANSIBLE_STRATEGY="mitogen_linear",
    )
    shown = done.stdout + done.stderr
    assert done.returncode != 0 and SECRET not in shown, shown
    return shown
