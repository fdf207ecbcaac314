"""`holdfast-deploy move-state`, on inventories and state directories created by earlier releases."""

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest
from holdfast_cli.deploy import move_state
from holdfast_cli.deploy.inventory import evaluate

from tests.support import ROOT
from tests.support.git_clones import clone, commit
from tests.support.init_arguments import ZONES, arguments
from tests.support.programs import succeeded

CREATE_CA = """
- hosts: operations
  gather_facts: false
  tasks:
    - ansible.builtin.import_role: {name: pki, tasks_from: ca}
    - ansible.builtin.import_role: {name: pki, tasks_from: ca_stage}
      vars: {stage: accept}
"""
LOCAL = json.dumps(
    {"ansible_connection": "local", "ansible_become": False, "ansible_python_interpreter": f"{ROOT}/.venv/bin/python"}
)


def environment(home: Path) -> dict[str, str]:
    home.mkdir(exist_ok=True)
    (password := home / ".holdfast-vault-password").write_text("the team's vault password\n")
    return {
        "PATH": os.environ["PATH"],
        "LC_ALL": "C.UTF-8",
        "HOME": str(home),
        "ANSIBLE_VAULT_PASSWORD_FILE": str(password),
    }


def run(home: Path, *command, cwd=None, **variables):
    env = environment(home) | variables
    return subprocess.run(command, cwd=cwd or home, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True)


def released(place: Path, release: str, example: bool) -> Path:
    """Create an inventory with the code of `release`, and leave a CA rotation in progress."""
    (old := place / "release").mkdir()
    subprocess.run(f"git -C '{ROOT}' archive {release} | tar -x", shell=True, cwd=old, check=True)
    (old / ".venv").symlink_to(ROOT / ".venv")
    home, inventory = place / "anna", place / "anna/production"
    if example:
        shutil.copytree(old / "inventories/production", inventory)
    else:
        succeeded(
            run(
                home,
                old / "bin/holdfast-deploy",
                "init",
                *arguments(inventory, ZONES, alerts="", **{"state-directory": ""}),
            )
        )
    (old / "playbooks/ca.yml").write_text(CREATE_CA)
    for playbook in ("secrets", "ca"):
        command = [ROOT / ".venv/bin/ansible-playbook", f"playbooks/{playbook}.yml", "-i", inventory, "-e", LOCAL]
        succeeded(run(home, *command, cwd=old, ANSIBLE_STRATEGY="linear"))
    return inventory


def in_use(inventory: Path, home: Path) -> dict[str, bytes]:
    """Return the CA files and the token that playbooks use for the operator whose home directory is `home`."""
    found = evaluate(
        "state_found", ["state"], ["-i", str(inventory)], environment(home) | {"ANSIBLE_CONFIG": f"{ROOT}/ansible.cfg"}
    )
    files = [
        *(Path(found[name]) for name in ("ca_file", "ca_key_file")),
        *Path(found["ca_key_file"]).parent.glob("rotation/new.*"),
    ]
    return {file.name: file.read_bytes() for file in files} | {"token": Path(found["token_file"]).read_bytes()}


def contents(directory: Path) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in directory.rglob("*") if path.is_file()}


def move(home: Path, **variables):
    return run(home, ROOT / "bin/holdfast-deploy", "move-state", "-i", "production", **variables)


@pytest.mark.long
@pytest.mark.parametrize(("release", "example"), [("f06a5c5", True), ("78c018f", False)])
def test_after_the_move_a_clone_has_the_ca_and_the_token(tmp_path, release, example):
    inventory = released(tmp_path, release, example)
    anna, state = inventory.parent, inventory.parent / "holdfast-production"
    before, written = in_use(inventory, anna), contents(inventory)
    assert before["ca.key"] == (state / "pki/ca.key").read_bytes() and len(before) == 5

    (tmp_path / "wrong").write_text("another password\n")
    assert "password is wrong" in move(anna, ANSIBLE_VAULT_PASSWORD_FILE=f"{tmp_path}/wrong").stdout
    (state / "pki/ca.key").write_bytes(before["ca.pem"])
    assert move(anna).returncode == 1 and contents(inventory) == written
    (state / "pki/ca.key").write_bytes(before["ca.key"])

    # A missing token file stops the move halfway, and the next run completes it.
    (state / "tokens/runbooks").rename(tmp_path / "token")
    assert move(anna).returncode == 1
    (tmp_path / "token").rename(state / "tokens/runbooks")
    assert in_use(inventory, anna) == before
    succeeded(move(anna))
    written = contents(inventory)
    succeeded(move(anna))
    assert contents(inventory) == written and (state / "pki.moved/ca.key").read_bytes() == before["ca.key"]
    assert not any(before["token"] in data or b"BEGIN PRIVATE KEY" in data for data in written.values())

    commit(inventory)
    assert in_use(clone(inventory, tmp_path / "clone"), tmp_path / "ben") == before


def test_an_interrupted_copy_is_not_used_and_is_redone(tmp_path, monkeypatch):
    files, write = (
        {"ca.pem": b"certificate", "ca.key": b"key", "rotation/new.key": b"next"},
        move_state.write_atomically,
    )

    def interrupted(path, *rest):
        if path.name == "new.key":
            raise KeyboardInterrupt
        write(path, *rest)

    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(move_state, "write_atomically", interrupted)
        move_state._copy(files, tmp_path / "pki")
    assert not (tmp_path / "pki").exists()
    move_state._copy(files, tmp_path / "pki")
    assert contents(tmp_path) == {tmp_path / "pki" / name: data for name, data in files.items()}


def test_only_single_line_settings_are_commented_out(tmp_path):
    kept = "pki_ca_file_of_mine: x\npki_ca_key_file: >-\n  /ca.key\ndrill_authorization_file: '{{ a\n  }}'\n"
    (tmp_path / "hosts.yml").write_text(f"pki_ca_file: /ca.pem\n{kept}")
    move_state._unset(tmp_path, ["pki_ca_file", "pki_ca_key_file", "drill_authorization_file"])
    first, _, rest = (tmp_path / "hosts.yml").read_text().partition("\n")
    assert first.startswith("#") and rest == kept
