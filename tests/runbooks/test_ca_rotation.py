"""The audit log archive has its own copy of the CA bundle. The proof `rotate_certificates` checks its uploads."""

import pytest

from tests.support.runbook_stage import HOSTS, Stage


@pytest.mark.parametrize("stage", ["accept", pytest.param("drop", marks=pytest.mark.long)])
def test_every_archive_gets_the_changed_bundle(tmp_path, stage):
    done = Stage(tmp_path).run("rotate_certificates", renew="ca", stage=stage, confirm=stage, pki_roles=[])
    assert done.code == 0, done.output
    assert {host for _, entry, host in done.called if entry == "backup/log_repository"} == set(HOSTS)
