"""An unusable repository, snapshot or inventory is refused with its cause. restic is a stub."""

import errno
import sys
from unittest import mock

import pytest
from ansible.errors import AnsibleError
from holdfast_ops.restore.kit import Deployment

from tests.support.role_modules import load
from tests.support.stubs import Stub

SURVEY = load("recovery", "recovery_survey")
REPOSITORY = sys.modules[SURVEY.opened.__module__]


@pytest.fixture
def restic(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    return Stub(tmp_path / "restic", {})


def repository(place, **access):
    return REPOSITORY.Repository({"repository": str(place), "repository_password": "password"} | access, "a1", place)


def test_a_missing_credential_is_named_before_restic_runs(restic, tmp_path):
    with pytest.raises(REPOSITORY.AccessDenied, match="s3_secret_key"):
        repository(tmp_path, repository="s3:https://127.0.0.1:1/backups", s3_key_id="key").snapshots()
    assert not restic.calls


def test_a_repository_without_snapshots_is_empty(restic, tmp_path):
    restic.add({"* snapshots --json": "[]"})
    with pytest.raises(REPOSITORY.Empty, match="/a1"):
        repository(tmp_path).snapshots()


def test_a_snapshot_without_backup_sets_is_damaged(restic, tmp_path):
    restic.add({"* restore *": ""})
    snapshot = {"id": "c0ffee" * 8, "short_id": "c0ffee", "paths": ["/store"]}
    with pytest.raises(REPOSITORY.Damaged, match="c0ffee"):
        SURVEY.download(repository(tmp_path), snapshot, verify=False)


@pytest.fixture
def deployment(tmp_path):
    own = {
        "inventory_dir": tmp_path,
        "ansible_inventory_sources": [tmp_path],
        "backup_wanted": True,
        "backup_repository": "s3:https://127.0.0.1:1/backups",
        "backup_repository_password": "password",
        "backup_ca_file": tmp_path / "absent.pem",
        "backup_trusts_system_cas": False,
    }
    return Deployment({"hostvars": {"a1": own}, "groups": {"zones": [], "operations": ["a1"]}}, [])


def test_a_missing_ca_file_is_not_left_out_of_the_kit(deployment):
    with pytest.raises(AnsibleError, match=r"backup_ca_file.*absent\.pem"):
        deployment.access()


def test_an_unreadable_file_is_not_left_out_of_the_inventorys_backup(deployment, tmp_path):
    (tmp_path / "hosts.yml").touch()
    denied = PermissionError(errno.EACCES, "Permission denied", "hosts.yml")  # no file mode would stop root
    with mock.patch("pathlib.Path.read_bytes", side_effect=denied), pytest.raises(AnsibleError, match=r"hosts\.yml"):
        deployment.digests()
