"""Selection of proof groups from changed files."""

import pytest
from holdfast_cli.dev import affected
from holdfast_cli.dev.proofs import GROUPS
from holdfast_ops import paths
from holdfast_ops.errors import Problem

from tests.support.git_clones import commit, git


def test_the_areas_table_matches_existing_files_and_covers_every_proof_group():
    files = git(paths.ROOT, "ls-files").splitlines()
    assert [
        pattern
        for pattern in " ".join(affected.AREAS).split()
        if not any(affected.matches(file, pattern) for file in files)
    ] == []
    assert set(" ".join(affected.AREAS.values()).split()) == set(GROUPS)


def test_every_role_and_runbook_selects_a_proof_group_that_runs_on_hosts():
    files = [
        str(file.relative_to(paths.ROOT))
        for pattern in ("roles/*/tasks", "runbooks/*.yml")
        for file in paths.ROOT.glob(pattern)
    ]
    assert [file for file in files if affected.groups([file]) == ["tooling"]] == []


@pytest.mark.parametrize(
    ("file", "groups"),
    [
        ("docs/api.md", []),
        ("molecule/tests/proofs/test_faults.py", ["node_faults", "other_faults"]),
        ("tests/support/lab/cloud.py", ["tooling", "cloud"]),
        ("molecule/tests/conftest.py", [group for group in GROUPS if group not in ("service", "tooling", "client")]),
        ("requirements.txt", list(GROUPS)),
        ("unknown/file", list(GROUPS)),
    ],
)
def test_a_file_selects_its_groups(file, groups):
    assert affected.groups([file]) == groups


@pytest.mark.parametrize(
    ("file", "group"),
    [
        ("app/src/holdfast/repair/membership.py", "install"),
        ("roles/redis_node/tasks/promote.yml", "failover"),
        ("tests/support/service/cluster.py", "client"),
        ("tests/support/lab/access.py", "links"),
    ],
)
def test_a_file_selects_the_group_that_exercises_it(file, group):
    assert group in affected.groups([file])


@pytest.fixture
def repository(tmp_path):
    (tmp_path / "roles/acme").mkdir(parents=True)
    for name in ("README.md", "roles/acme/old"):
        (tmp_path / name).write_text(name)
    commit(tmp_path)
    git(tmp_path, "branch", "--move", "--force", "main")
    return tmp_path


def test_changes_include_both_sides_of_a_rename_and_uncommitted_files(repository):
    git(repository, "switch", "--create", "feature")
    git(repository, "mv", "roles/acme/old", "new")
    commit(repository)
    for name in ("README.md", "naïve name"):
        (repository / name).write_text("edited")
    assert set(affected.changed_files("", repository)) == {"roles/acme/old", "new", "README.md", "naïve name"}
    assert set(affected.changed_files("HEAD", repository)) == {"README.md", "naïve name"}
    with pytest.raises(Problem, match="mian"):
        affected.changed_files("mian", repository)


@pytest.mark.parametrize(
    ("file", "outdated"),
    [
        ("roles/acme/old", ["acme", "backup"]),
        ("tests/support/lab/cloud.py", ["acme", "backup"]),
        ("molecule/tests/proofs/test_backup.py", ["backup"]),
        ("README.md", []),
        (affected.PASSES, []),
    ],
)
def test_a_pass_is_outdated_by_any_change_that_could_affect_it(repository, file, outdated):
    before = {group: affected.fingerprint(group, repository) for group in ("acme", "backup")}
    (repository / file).parent.mkdir(parents=True, exist_ok=True)
    (repository / file).write_text("edited")
    assert [group for group in before if affected.fingerprint(group, repository) != before[group]] == outdated


@pytest.mark.parametrize(
    ("file", "due"),
    [
        ("roles/acme/old", ["acme", "journey"]),
        ("cli/holdfast_cli/dev/lint.py", []),
        ("README.md", []),
        (affected.PASSES, []),
    ],
)
def test_a_group_watches_the_files_that_select_it_and_the_journey_the_whole_product(repository, file, due):
    before = {group: affected.watched(group, repository) for group in ("acme", "backup", "journey")}
    (repository / file).parent.mkdir(parents=True, exist_ok=True)
    (repository / file).write_text("edited")
    assert [group for group in before if affected.watched(group, repository) != before[group]] == due
