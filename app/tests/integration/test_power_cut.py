"""A power cut on all three nodes that really loses the page cache. Needs root and loop devices.

The nodes share an ext4 image, which is shut down without flushing its journal. Disk write caches are not modelled.
"""

from __future__ import annotations

import fcntl
import os
import re
import signal
import struct
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from app.tests.integration.disks import PATIENT, is_trusted, start_as_deployed
from tests.support.service.cluster import SRC, App, Cluster
from tests.support.waiting import wait_for

pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(not os.access("/dev/loop-control", os.W_OK), reason="needs root and loop devices"),
]
EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, struct.pack("I", 2)
CUTS, WRITERS, WRITES = 3, 4, 150
TEMPLATE = SRC.parents[1] / "roles/redis_node/templates/redis.conf.j2"


def mount(disk: Path) -> None:
    subprocess.run(["mount", "-o", "loop", f"{disk}.img", disk], check=True)


def unmount(disk: Path) -> None:
    wait_for("no process uses the disk", lambda: subprocess.run(["umount", disk], capture_output=True).returncode == 0)


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[Path]:
    place = tmp_path / "disk"
    place.mkdir()
    subprocess.run(["mkfs.ext4", "-q", "-b", "4096", f"{place}.img", "256M"], check=True)
    mount(place)
    yield place
    unmount(place)
    Path(f"{place}.img").unlink()


def cut_power(cluster: Cluster, disk: Path) -> None:
    groups = [node.process.pid for node in cluster.nodes.values()]
    for group in groups:  # a host without power sends no reply, whatever its last fsync returns
        os.killpg(group, signal.SIGSTOP)
    descriptor = os.open(disk, os.O_RDONLY)
    try:
        assert os.fstat(descriptor).st_dev != disk.parent.stat().st_dev, "only the test's own image may be shut down"
        fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH)
    finally:
        os.close(descriptor)
        for group in groups:
            os.killpg(group, signal.SIGKILL)
    for node in cluster.nodes.values():
        node.process.wait()
    unmount(disk)
    mount(disk)


def write_until_it_fails(app: App, prefix: str, acknowledged: dict[str, bytes]) -> None:
    for number in range(10 * WRITES):
        key, value = f"{prefix}-{number}", os.urandom(10 ** (number % 5))
        if app.kv("PUT", key, value, headers={"If-None-Match": "*"} if number % 2 else {}).status != 200:
            return
        acknowledged[key] = value


def power_on(cluster: Cluster, app: App) -> None:
    assert all(map(start_as_deployed, cluster.nodes.values()))
    wait_for("all nodes vote", lambda: all(map(is_trusted, cluster.nodes.values())))
    wait_for("CP serves", lambda: app.kv("PUT", "probe", b"").status == 200)


def lost_in_a_cut(cluster: Cluster, app: App, disk: Path, cut: int) -> int:
    acknowledged: dict[str, bytes] = {}
    with ThreadPoolExecutor(WRITERS) as pool:
        for writer in range(WRITERS):
            pool.submit(write_until_it_fails, app, f"{cut}-{writer}", acknowledged)
        wait_for("enough writes", lambda: len(acknowledged) >= WRITES)
        for node in cluster.nodes.values() if cut % 2 else ():
            node.client().bgrewriteaof()
        cut_power(cluster, disk)
    power_on(cluster, app)
    assert not list(disk.glob("*/temp-*"))
    replies = {key: app.kv("GET", key) for key in acknowledged}
    assert {reply.status for reply in replies.values()} <= {200, 404}
    lost = sum(replies[key].body != value for key, value in acknowledged.items())
    print(f"cut {cut}: lost {lost} of {len(acknowledged)} acknowledged writes")
    return lost


@pytest.mark.parametrize("control", ["", "appendfsync everysec"])
def test_a_power_cut_loses_writes_only_in_the_negative_control(tmp_path: Path, disk: Path, control: str) -> None:
    cluster = Cluster(tmp_path)
    for name, node in cluster.nodes.items():
        (disk / name).mkdir()
        (node.directory / "data").symlink_to(disk / name)
        node.extra = [*re.findall(r"^(?:append|aof-|no-append).*", TEMPLATE.read_text(), re.M), control]
    with cluster:
        app = cluster.run("serve", "cp", **PATIENT)
        cluster.run("replicate", "ap", DATA_FORMAT="2")
        for node in cluster.nodes.values():
            node.kill()
        power_on(cluster, app)
        subprocess.run(["sync", "--file-system", disk], check=True)
        assert any(lost_in_a_cut(cluster, app, disk, cut) for cut in range(CUTS)) == bool(control)
