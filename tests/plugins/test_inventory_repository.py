"""An inventory works inside a Git working directory, despite unrelated files and converted line endings."""

import pytest
from holdfast_cli.deploy import init
from holdfast_ops.inventory.inventory_archive import Archive

from tests.support.git_clones import clone, commit, git
from tests.support.init_arguments import ZONES, arguments
from tests.support.loaded_ansible import playbook
from tests.support.programs import succeeded, write_program

SECRET = "9f1c4a77e0b24d5c" * 4
OTHERS = {
    "Makefile": "all:\n\tholdfast-deploy site -i .\n",
    "LICENSE": "MIT License\n",
    "CODEOWNERS": "[Ops]\n* @ops\n",
    "terraform/main.tf": 'resource "a" "b" {}\n',
    "docs/notes.md": "# Notes\n",
    "renovate.json": '{"extends": []}',
    "hosts.yml.old": "zones: {hosts: {retired: {}}}",
    "hosts_LOCAL_42.yml": "zones: {hosts: {retired: {}}}",
    **dict.fromkeys(["kit.ini", "printed-kit"], f"[kit]\nvault_password = {SECRET}\n"),
    **dict.fromkeys(["billing.token", "billing", "tokens/write", "token.yml"], f"{SECRET}\n"),
}
SOURCES = {
    "more": "[zones]\nfrom-ini\n",
    "west.prod": "from-line zone=d\n",
    "more.json": '{"zones": {"hosts": {"from-json": {}}}}',
}


@pytest.fixture
def inventory(tmp_path):
    init.main(arguments(tmp_path / "prod", ZONES), "init")
    (tmp_path / "play.yml").write_text("- hosts: all\n")
    return tmp_path / "prod"


def list_hosts(inventory, files):
    for name, text in files.items():
        (inventory / name).parent.mkdir(exist_ok=True)
        (inventory / name).write_text(text)
    return playbook(inventory.parent / "play.yml", "-i", inventory, "--list-hosts")


def test_other_files_are_skipped_and_every_kind_of_source_is_read(inventory):
    write_program(
        inventory / "cloud.sh", """#!/bin/sh\necho '{"zones": ["from-script"], "_meta": {"hostvars": {}}}'\n"""
    )
    done = succeeded(list_hosts(inventory, OTHERS | SOURCES))
    expected = {"from-ini", "from-line", "from-json", "from-script", *(zone.partition(",")[0] for zone in ZONES)}
    assert set(done.stdout.rpartition("):")[2].split()) == expected and SECRET not in done.stderr


def test_a_broken_or_missing_inventory_source_still_fails(inventory):
    assert list_hosts(inventory, {"west.yml": "zones:\n  hosts: {d1\n"}).returncode != 0
    assert list_hosts(inventory.parent / "other", {"LICENSE": "MIT License\n"}).returncode != 0


@pytest.mark.long
def test_a_token_file_is_refused_when_other_settings_turn_the_plugin_off(inventory):
    (inventory / "billing.token").write_text(SECRET)
    (play := inventory.parent / "play.yml").write_text("- {hosts: all, tasks: [debug: {}]}")
    done = playbook(play, "-i", inventory, ANSIBLE_INVENTORY_ENABLED="host_list,yaml,ini")
    assert done.returncode != 0 and "billing.token" in done.stderr and SECRET not in done.stdout + done.stderr


@pytest.mark.parametrize("attributes", [True, False])
def test_a_clone_with_autocrlf_has_the_same_digests(inventory, tmp_path, attributes):
    def digests(directory):
        return Archive.of(directory, [directory], {}, [], "").digests()

    if not attributes:
        (inventory / ".gitattributes").unlink(missing_ok=True)
    (inventory / "billing.token").write_text(SECRET)
    commit(inventory)
    other = clone(inventory, tmp_path / "other", "--config=core.autocrlf=true")
    assert digests(other) == digests(inventory) and "billing.token" not in git(other, "ls-files")
    assert (b"\r" not in (other / "hosts.yml").read_bytes()) == attributes
    (other / "hosts.yml").write_text("changed")
    assert digests(other) != digests(inventory)
