"""Which checkouts count as stale. Anna deploys, and Ben has a clone; both are real Git repositories."""

import shutil
import subprocess

import pytest
from holdfast_ops import checkout

from tests.support.git_clones import clone, commit, git

LONG_AGO = {"GIT_COMMITTER_DATE": "2020-01-01T00:00:00Z"}


@pytest.fixture
def anna(tmp_path):
    """Anna's inventory, which is a subdirectory of her repository."""
    (inventory := tmp_path / "anna/prod").mkdir(parents=True)
    (inventory / "hosts.yml").write_text("first\n")
    (inventory / "former.pub").write_text("a key\n")
    commit(inventory.parent, **LONG_AGO)
    return inventory


@pytest.fixture
def ben(anna, tmp_path):
    return clone(anna.parent, tmp_path / "Ben's clone") / "prod"


def edit(inventory, name="hosts.yml", text="second\n", committed=True):
    (inventory / name).write_text(text)
    if committed:
        commit(inventory.parent)


def suggested_fix_works(inventory, deployed):
    subprocess.run(
        checkout.staleness(inventory, deployed).rpartition(": ")[2], shell=True, check=True, capture_output=True
    )
    return checkout.staleness(inventory, deployed) == ""


def test_a_clone_without_the_deployed_commit_is_stale_until_it_pulls(anna, ben):
    (anna / "former.pub").unlink()
    commit(anna.parent)
    deployed = checkout.describe(anna)
    git(ben, "fetch", "--quiet")
    assert suggested_fix_works(ben, deployed)
    edit(ben, committed=False)
    assert checkout.staleness(ben, deployed) == "", "uncommitted edits must not make a clone stale"


def test_commits_outside_the_inventory_and_unused_files_do_not_make_other_clones_stale(anna, ben):
    edit(anna, "../other-project")
    edit(anna, "known_hosts.old", committed=False)
    edit(ben, committed=False)
    assert checkout.staleness(ben, checkout.describe(anna)) == ""


def test_deploying_uncommitted_changes_makes_other_clones_stale_until_they_pull_them(anna, ben):
    edit(anna, "vault.yml", committed=False)
    deployed = checkout.describe(anna)
    edit(anna, committed=False)
    assert checkout.staleness(anna, deployed) == "" and "vault.yml" in checkout.reminder(anna)
    assert "vault.yml" in checkout.staleness(ben, deployed)
    git(anna, "add", "vault.yml")
    git(anna, "commit", "--quiet", "--message=Rotate")
    commit(anna.parent)
    assert suggested_fix_works(ben, deployed) and checkout.reminder(anna) == ""


def test_a_clone_that_lacks_a_deployed_revert_is_stale_even_if_an_older_commit_matches(anna, ben):
    edit(anna)
    git(ben, "pull", "--quiet")
    edit(anna, text="first\n")
    assert checkout.staleness(ben, checkout.describe(anna))


def test_a_rebased_or_squashed_clone_is_current_but_one_that_lacks_deployed_changes_is_stale(anna, ben, tmp_path):
    edit(ben, "other.yml")
    deployed = checkout.describe(ben)
    edit(anna)
    git(ben, "pull", "--quiet", "--rebase")
    assert checkout.staleness(ben, deployed) == ""
    assert checkout.staleness(anna, deployed), "a clone without the deployed commit must be stale"

    deployed = checkout.describe(anna)
    git(anna, "commit", "--quiet", "--amend", "--message=Squashed")
    edit(anna, text="third\n")
    assert checkout.staleness(clone(anna.parent, tmp_path / "new") / "prod", deployed) == ""
    git(anna, "reset", "--quiet", "--hard", "HEAD~2")
    assert checkout.staleness(anna, deployed), "the deploying checkout must be stale after a reset"


def test_a_shallow_clone_passes_with_the_same_files_and_must_be_deepened_otherwise(anna, tmp_path):
    edit(anna, committed=False)
    deployed = checkout.describe(anna)
    commit(anna.parent)
    assert checkout.staleness(clone(anna.parent, tmp_path / "same", "--depth=1") / "prod", deployed) == ""
    edit(anna, text="third\n")
    assert suggested_fix_works(clone(anna.parent, tmp_path / "newer", "--depth=1") / "prod", deployed)


def test_an_inventory_outside_git_is_stale_only_after_a_deployment_from_git(anna, tmp_path):
    copy = shutil.copytree(anna, tmp_path / "copy")
    assert checkout.staleness(copy, checkout.describe(copy)) == checkout.staleness(anna, checkout.describe(copy)) == ""
    assert checkout.staleness(copy, checkout.describe(anna))


def test_an_ignored_ca_key_is_noticed(anna):
    (anna / "pki").mkdir()
    edit(anna, ".gitignore", "*.key\n")
    edit(anna, "pki/ca.key")
    subprocess.run(checkout.reminder(anna).rpartition(": ")[2], shell=True, check=True)
    assert "pki/ca.key" in git(anna, "ls-files")


def test_an_older_holdfast_is_stale(anna):
    deployed = checkout.describe(anna)
    assert checkout.staleness(anna, deployed | {"holdfast": {"committed": deployed["holdfast"]["committed"] + 1}})
    assert not checkout.is_older({"version": "0.1.0"}, deployed["holdfast"])


@pytest.mark.parametrize(
    ("one", "other", "older"),
    [
        ("0.1.dev99+gffffff", "0.2.0", True),
        ("0.2.0+20270101000000.gffffffff", "0.10.0", True),
        ("0.2.0+20270101000000.gffffffff", "0.2.0+20270101000001.gaaaaaaaa", True),
        ("0.2.0+20270101000000.gffffffff", "0.2.0+20270101000000.gffffffff.dirty", False),
        ("0.2.0", "0.2.0+20270101000000.gffffffff", False),  # a package built without Git may come from any commit
    ],
)
def test_packages_are_ordered_by_release_and_then_by_commit(one, other, older):
    one, other = {"version": one}, {"version": other}
    assert (checkout.is_older(one, other), checkout.is_older(other, one)) == (older, False)
