"""A file of variables that cannot be read is named, with what is wrong in it; and no line of it is shown, for it may hold secrets."""

import shutil
from pathlib import Path

import pytest
from loaded_ansible import ROOT, playbook

SECRET = "9f1c4a77e0b24d5c8a3e"


@pytest.mark.parametrize(
    ("content", "said"),
    [
        (f"vault_mine: {SECRET}\n\tx: 1\n".encode(), ":2:1 cannot be read: YAML parsing failed: Tabs"),
        (f"# Frau Müller\nvault_mine: {SECRET}\n".encode("cp1252"), " cannot be read: It is not valid UTF-8"),
        (f"vault_mine: {SECRET}\n".encode("utf-16"), " cannot be read: It is not valid UTF-8"),
    ],
    ids=["tab", "cp1252", "utf-16"],
)
def test_a_file_that_cannot_be_read_is_named(tmp_path, content, said):
    assert f"{tmp_path}/mine/group_vars/all/notes.yml{said}" in refused(tmp_path, content)


def test_a_vault_without_its_password_names_the_cure(tmp_path):
    said = refused(tmp_path, f"$ANSIBLE_VAULT;1.1;AES256\n{SECRET}\n".encode())
    assert f'export ANSIBLE_VAULT_PASSWORD_FILE="$({ROOT}/bin/vault-password)"' in said


def refused(place: Path, content: bytes) -> str:
    """What is said when a file of variables has that content."""
    shutil.copytree(ROOT / "inventories/production", place / "mine")
    (place / "mine/group_vars/all/notes.yml").write_bytes(content)
    done = playbook("playbooks/preflight.yml", "-i", place / "mine", "--limit", "ops1.example.net", ANSIBLE_STRATEGY="mitogen_linear")
    shown = done.stdout + done.stderr
    assert done.returncode != 0 and SECRET not in shown, shown
    return shown
