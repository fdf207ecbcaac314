"""The failover agent's checks of its own host."""

import os
import time
from types import SimpleNamespace

from holdfast.agent.host import Host


def test_a_full_disk_is_reported_as_unwritable(tmp_path, monkeypatch):
    (tmp_path / "redis/db_g1").mkdir(parents=True)
    (tmp_path / "redis/db_g1/replication.conf").touch()
    host = Host(SimpleNamespace(host_directory=tmp_path, nodes={"db_g1": None}, local_nodes=["db_g1"], redis=None), 1)
    assert not host.unwritable()
    monkeypatch.setattr("shutil.disk_usage", lambda _path: SimpleNamespace(free=0))
    assert "db_g1" in host.unwritable()


def test_a_damaged_lock_pauses_failover_only_until_it_expires(tmp_path):
    host = Host(SimpleNamespace(host_directory=tmp_path, nodes={}, local_nodes=[], redis=None), 1)
    (tmp_path / "runbook.lock").write_text("")
    assert host.lock()[0]
    os.utime(tmp_path / "runbook.lock", (time.time() - 1801,) * 2)
    assert not host.lock()[0]
