"""A node's local backups stay bounded while its repository is gone. Real Redis, `holdfast backup` and restic."""

import json
import os
import shutil
import subprocess
import sys

import pytest

from tests.support import ROOT
from tests.support.programs import succeeded
from tests.support.role_modules import load_file
from tests.support.service.backups import Backups, next_second, rewrite, write
from tests.support.service.cluster import Cluster
from tests.support.stubs import Exec, Stub

pytestmark = pytest.mark.long
WRITTEN = 1 << 20


def test_local_backups_are_pruned_during_an_outage_and_the_next_upload_is_restorable(tmp_path, monkeypatch):
    cluster = Cluster(tmp_path)
    cluster.nodes["db_g1"].extra = ["aof-timestamp-enabled yes"]
    access, store = tmp_path / "access", tmp_path / "store/db_g1"
    for directory in (access, tmp_path / "bin", tmp_path / "data"):
        directory.mkdir()
    (access / "repository").write_text(str(tmp_path / "repository"))
    (access / "password").write_text("password")
    rules = {
        "exec backup_db_g1 * holdfast *": lambda call: Exec(
            [sys.executable, "-m", "holdfast", *call.after("holdfast")]
        ),
        "exec --interactive backup_db_g1 tee *": lambda call: Exec(call.args[3:]),
    }
    Stub(tmp_path / "bin/docker", rules)
    # Keep local backups for one second instead of three days, and take a key census on every run instead of daily.
    settings = {
        "host": "a1",
        "data": f"{tmp_path}/data",
        "store": f"{tmp_path}/store",
        "census_hours": 0,
        "local_hours": 1 / 3600,
    }
    (tmp_path / "settings.json").write_text(json.dumps(settings | {"metrics_directory": str(tmp_path)}))
    job = load_file("roles/backup/files/holdfast-backup")
    for name, value in {
        "SETTINGS": tmp_path / "settings.json",
        "STATE": tmp_path / "state",
        "ACCESS": str(access),
    }.items():
        monkeypatch.setattr(job, name, value)

    def restic(*arguments):
        succeeded(subprocess.run([job.RESTIC, access, *arguments], capture_output=True, text=True))

    with cluster:
        backups = Backups(cluster, store)
        (tmp_path / "data/db_g1").symlink_to(backups.data)
        ours = {
            "PATH": f"{tmp_path}/bin:{os.environ['PATH']}",
            "PYTHONPATH": f"{ROOT}/app/src",
            "CACHE_DIRECTORY": f"{tmp_path}/cache",
        }
        for name, value in (cluster.env("cp") | ours).items():
            monkeypatch.setenv(name, value)
        client, rounds = backups.node.client(), 8
        with backups.watched():
            for _ in range(rounds):
                write(client, 1, os.urandom(WRITTEN))
                write(client, 1)
                rewrite(client)
                next_second()
                assert job.main("db_g1") == 1
            assert sum(path.stat().st_size for path in store.glob("files/*/*")) < rounds / 2 * WRITTEN
            write(client, 2)
            restic("init")
            assert job.main("db_g1") == 0
        shutil.rmtree(store)
        restic("restore", f"latest:{store}", "--target", store)
        assert backups.keys_at("newest", tmp_path / "restored") == {"cp:key1", "cp:key2"}
