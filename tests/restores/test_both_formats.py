"""After the switch to data format 2, the restore runbooks accept backups in both formats."""

import pytest
from holdfast_client import Client

from tests.restores.restored_regions import RestoredRegion
from tests.support.service.backups import moment
from tests.support.service.cluster import TOKENS
from tests.support.waiting import wait_for


@pytest.fixture
def east(tmp_path):
    made = RestoredRegion(tmp_path)
    try:
        yield made
    finally:
        made.stop()


@pytest.mark.long
def test_backups_from_before_and_after_the_format_switch_can_be_restored(east):
    def client(app):
        return Client(f"http://127.0.0.1:{app.port}", TOKENS["boss"], timeout=60)

    def contents(app):
        return {entry.key: (entry.value, entry.expires) for entry in client(app).list("k/", values=True)}

    def mark(key):
        nodes = east.region.nodes.values()
        wait_for(
            "every node has it", lambda: all(node.client().exists(f"cp:{key}", f"ap:{key}") == 2 for node in nodes)
        )
        between = east.region.moment_between()
        east.region.collect()
        return moment(between)

    east.region.collect()
    for app in (east.cp, east.ap):
        client(app).put("k/old", "format 1")
    before = mark("k/old")

    for app in east.region.apps:
        app.stop()
    for name in east.region.nodes:
        east.region.run("replicate", "ap", name, DATA_FORMAT="2")
    apps = east.cp, east.ap = [east.region.run("serve", mode, DATA_FORMAT="2") for mode in ("cp", "ap")]
    urls = {"cp": f"http://127.0.0.1:{east.cp.port}", "ap": f"http://127.0.0.1:{east.ap.port}"}
    for app in apps:
        client(app).put("k/new", b"\xff\0", ttl=3600, if_absent=app is east.cp)
    wanted, after = [contents(app) for app in apps], mark("k/new")
    assert [len(keys) for keys in wanted] == [2, 2]

    def restore(runbook, **arguments):
        code, output = east.play(runbook, drill_urls=urls, **arguments)
        assert code == 0, output

    client(east.cp).put("k/new", "by mistake")
    restore("restore_key", face="cp", key="k/new", to=after, write=True, confirm="k/new")
    value, expires = contents(east.cp)["k/new"]
    assert value == b"\xff\0" and expires == pytest.approx(wanted[0]["k/new"][1], abs=5000)

    for app in apps:
        client(app).delete("k/new")
    restore("restore_region", to=after, confirm="east")
    assert [contents(app) for app in apps] == wanted

    restore("restore_region", to=before, confirm="east")
    assert [contents(app) for app in apps] == [{"k/old": (b"format 1", None)}] * 2, (
        "keys restored from format 1 must be reindexed"
    )
    client(east.cp).put("k/new", "again", if_absent=True)
