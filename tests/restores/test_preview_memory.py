"""The temporary Redis of a preview stays within the memory that the host can spare.

Redis is real; the fake `docker` enforces limits.
"""

import os
import re
import subprocess

import pytest
import redis

from tests.restores.engine import NOT_RUNNING, Previews
from tests.support.role_modules import load
from tests.support.stubs import Reply, Stub
from tests.support.waiting import wait_for

MODULE = load("restore_region", "restore_region_load")
MIB = 1024 * 1024
OPTIONS = ["--port", "0", "--appendonly", "yes", "--save", "", "--aof-load-truncated", "no"]


class Host:
    def __init__(self, place):
        self.place, self.names = place, []
        self.previews = Previews()
        self.docker = Stub(place / "docker", {**self.previews.rules, "exec db_g? redis-cli --raw info *": NOT_RUNNING})

    def stage(self, name, mib, in_base):
        """Stage data that takes `mib` in memory, and next to nothing on disk."""
        self.names.append(name)
        (self.place / name).mkdir()
        socket = self.place / "source.sock"
        with subprocess.Popen(["redis-server", "--dir", self.place / name, "--unixsocket", socket, *OPTIONS]) as server:
            try:
                wait_for("Redis listens", socket.exists)
                client = redis.Redis(unix_socket_path=str(socket))
                for key in range(mib):
                    client.setrange(str(key), MIB - 100, "x")
                if in_base:
                    client.bgrewriteaof()
                    wait_for("the AOF rewrite ends", lambda: not client.info()["aof_rewrite_in_progress"])
            finally:
                server.terminate()

    def load(self, available_mib, node_limit_mib=2048):
        self.previews.node_limit_bytes = node_limit_mib * MIB
        (self.place / "meminfo").write_text(f"MemAvailable: {available_mib * 1024} kB\n")
        return MODULE.load(self.names, str(self.place), [], OPTIONS, 30, str(self.place / "meminfo"))

    def limits_mib(self):
        return [
            int(limit) / MIB
            for limit in re.findall(r"--memory=(\d+)b --memory-swap=\1b", " ".join(self.docker.called()))
        ]


@pytest.fixture
def host(tmp_path_factory, monkeypatch):
    made = Host(tmp_path_factory.mktemp("host"))
    monkeypatch.setenv("PATH", f"{made.place}:{os.environ['PATH']}")
    yield made
    for name in made.names:
        made.previews.stop(f"restored_{name}")


def test_a_backup_is_judged_by_its_size_in_memory(host):
    host.stage("db_g1", 60, in_base=True)
    assert host.load(available_mib=170)
    for too_small in ({"available_mib": 50}, {"available_mib": 1000, "node_limit_mib": 50}):
        with pytest.raises(MODULE.Failed):
            host.load(**too_small)
    assert host.limits_mib() == [], "nothing may be started"
    assert not host.load(available_mib=230)


def test_writes_after_the_base_file_run_into_the_limit(host):
    host.stage("db_g1", 60, in_base=False)
    assert host.load(available_mib=170)
    assert host.limits_mib() == [170 - 128]
    with pytest.raises(MODULE.Failed, match="redis_node_maxmemory_bytes"):
        host.load(available_mib=1000, node_limit_mib=50)


def test_the_nodes_of_a_host_share_what_it_can_spare(host):
    host.stage("db_g1", 60, in_base=True)
    host.stage("db_g2", 1, in_base=True)
    assert not host.load(available_mib=260, node_limit_mib=0)
    assert len(host.limits_mib()) == 2 and sum(host.limits_mib()) <= 260 - 128


def test_damaged_data_is_not_mistaken_for_a_shortage(host):
    host.stage("db_g1", 1, in_base=False)
    next(host.place.glob("db_g1/*/*.incr.aof")).write_text("*3\r\n")
    with pytest.raises(MODULE.Failed, match="cannot load"):
        host.load(available_mib=1000)


@pytest.mark.parametrize(("header", "size"), [(b"\xfa\x08used-mem\x0b15000000000\xfa", 15_000_000_000), (b"\xff", 0)])
def test_a_size_above_32_bits_is_read_and_a_missing_one_is_tolerated(tmp_path, header, size):
    (tmp_path / "appendonlydir").mkdir()
    (tmp_path / "appendonlydir/appendonly.aof.1.base.rdb").write_bytes(b"REDIS0012" + header)
    assert MODULE.recorded_memory(tmp_path) == size


def test_a_docker_error_is_shown_and_nothing_is_started(host):
    host.names.append("db_g1")
    host.docker.add({"inspect *": Reply(stderr="No such object: db_g1", code=1)})
    with pytest.raises(MODULE.Failed, match="No such object"):
        host.load(available_mib=1000)
    assert not host.docker.called("run *")


def test_a_load_that_times_out_names_the_setting(host):
    host.docker.add({"exec * ping": "LOADING", "inspect *": "running 0"})
    with pytest.raises(MODULE.Failed, match="restore_region_load_timeout_seconds"):
        MODULE.await_load("db_g1", str(host.place), seconds=0)
