from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.delay_proxy import Proxies
from tests.support.service.backups import Backups
from tests.support.service.cluster import Cluster, release_options
from tests.support.service.restored import Restorable
from tests.support.service.two_regions import Regions


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """A cluster shared by a module's tests, which must not break its nodes."""
    with Cluster(tmp_path_factory.mktemp("cluster")) as made:
        yield made


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    """A new cluster for each test, for tests that inject faults."""
    with Cluster(tmp_path) as made:
        yield made


@pytest.fixture
def proxies() -> Iterator[Proxies]:
    made = Proxies()
    yield made
    made.stop()


@pytest.fixture
def regions(tmp_path: Path) -> Iterator[Regions]:
    """A dedicated active region and its standby."""
    with Regions(tmp_path) as made:
        yield made


@pytest.fixture
def east(tmp_path: Path) -> Iterator[Restorable]:
    """A dedicated region whose nodes support point-in-time restores."""
    with Restorable(tmp_path / "east") as made:
        yield made


@pytest.fixture(scope="module")
def backed_up(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """A shared cluster with AOF timestamps enabled."""
    cluster = Cluster(tmp_path_factory.mktemp("backups"))
    for node in cluster.nodes.values():
        node.extra = ["aof-timestamp-enabled yes"]
    with cluster:
        yield cluster


@pytest.fixture
def backups(backed_up: Cluster, tmp_path: Path) -> Backups:
    """Backups of the first node of ``backed_up``, in a per-test store."""
    client = backed_up.nodes["db_g1"].client()
    for key in client.keys("cp:*"):
        client.delete(key)
    return Backups(backed_up, tmp_path / "store")


@pytest.fixture
def older(tmp_path: Path) -> dict[str, object]:
    """Keyword arguments that make ``run`` start release 76714929."""
    return release_options(tmp_path, "76714929")
