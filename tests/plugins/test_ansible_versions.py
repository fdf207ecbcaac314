"""The version check of plugins/ansible_patches, and the patches against ansible-core's secret masking."""

import os
import re
import shlex
import subprocess
import sys

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible.release import __version__

from tests.support import ROOT
from tests.support.runs import Runs

#: Runs the real ansible-playbook with a fake version number, taken from the first argument.
FAKED = "import sys, ansible.release as r; r.__version__ = sys.argv.pop(1); import ansible.cli.playbook as p; p.main()"
PLAY = """
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.debug: {msg: "process {{ lookup('ansible.builtin.pipe', 'echo $PPID') }}"}
    - ansible.builtin.raw: touch {{ playbook_dir }}/changed
"""


def play_as(version, file, first=""):
    file.parent.mkdir(exist_ok=True)
    file.write_text(first + PLAY)
    env = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    command = [sys.executable, "-c", FAKED, version, "-i", "one,two", "-c", "local", file]
    return subprocess.run(command, cwd=ROOT, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True)


def processes(done):
    return len(set(re.findall(r"process \d+", done.stdout)))


@pytest.mark.parametrize("name", ["runbooks/move.yml", pytest.param("put_back.yml", marks=pytest.mark.long)])
def test_an_untested_ansible_version_refuses_a_runbook_before_any_change(tmp_path, name):
    done = play_as("2.99.0", tmp_path / name)
    assert done.returncode == 2 and "2.99.0" in done.stderr and "PLAY" not in done.stdout, done.stdout + done.stderr
    assert not list(tmp_path.rglob("changed"))
    fix = [f"{ROOT}/.venv/bin/pip", "install", "--require-hashes", "-r", f"{ROOT}/requirements.txt"]
    assert shlex.split(done.stderr.splitlines()[-1]) == fix


def test_an_untested_ansible_version_refuses_a_deployment(tmp_path):
    done = play_as("2.99.0", tmp_path / "site.yml", f"- import_playbook: {ROOT}/playbooks/_lock.yml")
    assert (done.returncode, (tmp_path / "changed").exists()) == (2, False), done.stdout + done.stderr
    assert "2.99.0" in done.stderr


def test_an_untested_ansible_version_runs_other_playbooks_without_the_patches(tmp_path):
    done = play_as("2.99.0", tmp_path / "play.yml")
    assert done.returncode == 0 and (tmp_path / "changed").exists() and processes(done) == 2, done.stdout + done.stderr


def test_a_new_patch_release_runs_a_runbook_with_the_patches(tmp_path):
    done = play_as(".".join([*__version__.split(".")[:2], "99"]), tmp_path / "runbooks/move.yml")
    assert done.returncode == 0 and (tmp_path / "runbooks/changed").exists() and processes(done) == 1, (
        done.stdout + done.stderr
    )


def test_secret_masking_corrupts_neither_the_output_nor_the_run_record(tmp_path):
    """Ansible masks secrets in any text.

    This password occurs in `holdfast_evidence`, and every vault has a token named "runbooks".
    """
    runs = Runs(tmp_path)
    (tmp_path / "password").write_text("holdfast")
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/all.yml").write_bytes(
        VaultLib().encrypt("vault_app_api_tokens: [{name: runbooks}]", VaultSecret(b"holdfast"))
    )
    code, output = runs.run("--vault-password-file", f"{tmp_path}/password", "-vv")
    assert code == 0 and f"{tmp_path}/runbooks/move.yml" in output.partition("TASK [")[2], output
    assert [record["verdict"] for record in runs.records()] == ["passed"]
