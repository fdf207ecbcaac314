"""runbooks/heal_data.yml on real nodes: it shows the differences, heals them after confirmation, and compares again."""

import time
from collections.abc import Iterator

import pytest

from tests.restores.restored_regions import RestoredRegion


@pytest.fixture(scope="module")
def east(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RestoredRegion]:
    made = RestoredRegion(tmp_path_factory.mktemp("region"))
    try:
        yield made
    finally:
        made.stop()


def lose(east: RestoredRegion, *keys: str) -> None:
    """Write hour-old CP registers to every node except db_g3."""
    tag = f"00000001.{int(time.time() * 1000) - 3_600_000:016x}.{0:028x}"
    for name in ("db_g1", "db_g2"):
        for key in keys:
            east.region.nodes[name].client().hset(f"cp:{key}", mapping={"t": tag, "k": "v", "v": "x"})


def keys_on_db_g3(east: RestoredRegion) -> list[str]:
    return sorted(key.decode() for key in east.region.nodes["db_g3"].client().scan_iter("cp:lost*"))


@pytest.mark.long
def test_differences_are_healed_after_confirmation_and_identical_nodes_need_none(east: RestoredRegion) -> None:
    code, output = east.play("heal_data")
    assert code == 0 and "are identical on the 3 nodes of east" in output and "Plan:" not in output, output
    lose(east, "lost1", "lost2")
    code, output = east.play("heal_data", "--check")
    assert code == 0 and "cp missed: missing or outdated on db_g3" in output and keys_on_db_g3(east) == [], output
    code, output = east.play("heal_data", confirm="west")
    assert code != 0 and "'west' is not 'east'" in output and keys_on_db_g3(east) == [], output
    code, output = east.play("heal_data", face="cp", key="lost1", confirm="east")
    assert code == 0 and keys_on_db_g3(east) == ["cp:lost1"], output
    code, output = east.play("heal_data", confirm="east")
    assert code == 0 and keys_on_db_g3(east) == ["cp:lost1", "cp:lost2"], output
    assert east.record()["verdict"] == "passed"
    assert [cause["class"] for cause in east.record()["facts"]["differences"]] == ["missed"]
