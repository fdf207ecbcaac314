"""runbooks/heal_data.yml on real nodes: what differs is shown, healed after the region was typed, and compared again."""

import sys
import time
from collections.abc import Iterator

import pytest
from loaded_ansible import ROOT

sys.path.insert(0, str(ROOT / "app/tests/integration"))

from restored_regions import RestoredRegion


@pytest.fixture(scope="module")
def east(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RestoredRegion]:
    made = RestoredRegion(tmp_path_factory.mktemp("region"))
    try:
        yield made
    finally:
        made.stop()


def lose(east: RestoredRegion, *keys: str) -> None:
    """Registers of an hour ago that db_g3 does not have."""
    tag = f"00000001.{int(time.time() * 1000) - 3_600_000:016x}.{0:028x}"
    for name in ("db_g1", "db_g2"):
        for key in keys:
            east.region.nodes[name].client().hset(f"cp:{key}", mapping={"t": tag, "k": "v", "v": "x"})


def held(east: RestoredRegion) -> list[str]:
    return sorted(key.decode() for key in east.region.nodes["db_g3"].client().scan_iter("cp:lost*"))


@pytest.mark.long
def test_what_differs_is_shown_and_healed_and_where_all_is_alike_nobody_is_asked(east: RestoredRegion) -> None:
    code, said = east.play("heal_data")
    assert code == 0 and "are identical on the 3 nodes of east" in said and "Plan:" not in said, said
    lose(east, "lost1", "lost2")
    code, said = east.play("heal_data", "--check")
    assert code == 0 and "cp missed: missing or outdated on db_g3" in said and held(east) == [], said
    code, said = east.play("heal_data", confirm="west")
    assert code != 0 and "'west' is not 'east'" in said and held(east) == [], said
    code, said = east.play("heal_data", face="cp", key="lost1", confirm="east")
    assert code == 0 and held(east) == ["cp:lost1"], said
    code, said = east.play("heal_data", confirm="east")
    assert code == 0 and held(east) == ["cp:lost1", "cp:lost2"], said
    assert east.record()["verdict"] == "passed"
    assert [cause["class"] for cause in east.record()["facts"]["differences"]] == ["missed"]
