"""AP sessions during a switchover: a read either has the session's write or reports read_your_writes as false.

The probe must reach the same verdict from those responses.
"""

from __future__ import annotations

import itertools
import threading
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from app.tests.integration.probe_command import lines, report, start, token
from tests.support.service.cluster import App
from tests.support.service.two_regions import NAMES, Regions
from tests.support.waiting import wait_for

HERE = Path(__file__).resolve().parent
TOKEN = "X-Session-Token"


class Sessions:
    """One client for each pair of zones, which writes in one zone and immediately reads in the other.

    A ``grown`` client keeps one session across the promotion; the others start a new one with each write. ``seen``
    counts responses by (promised, found), and ``lies`` lists read-your-writes violations. ``apps`` may be replaced.
    """

    def __init__(self, apps: dict[str, App]) -> None:
        self.apps, self.seen, self.lies = apps, {True: Counter(), False: Counter()}, []
        self._keys, self._stop = itertools.count(), threading.Event()

    @contextmanager
    def going(self) -> Iterator[None]:
        pairs = list(itertools.permutations(NAMES, 2))
        each = [(self._client, (*pair, number % 2 == 0)) for number, pair in enumerate(pairs)]
        threads = [threading.Thread(target=work, args=args) for work, args in each]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            self._stop.set()
            for thread in threads:
                thread.join()

    def _client(self, writes: str, reads: str, grown: bool) -> None:
        session = ""
        while not self._stop.wait(0.01):
            apps, key = self.apps, f"key{next(self._keys)}"
            try:
                written = apps[writes].write(key, "mine", headers={TOKEN: session})
                if written.status != 200:
                    continue
                answer = apps[reads].read(key, headers={TOKEN: written.headers[TOKEN]})
            except OSError:  # the app instance is being stopped
                continue
            session = written.headers[TOKEN] if grown else ""
            if answer.code in (None, "not_found"):
                promised, found = answer.json["read_your_writes"], answer.json.get("value") == "mine"
                self.seen[grown][promised, found] += 1
                if promised and not found:
                    self.lies.append((writes, reads, written.json, answer.json))


def west_serves(regions: Regions) -> dict[str, App]:
    for name in NAMES:
        regions.west.run("replicate", "ap", local=name)
    return {name: regions.west.run("serve", "ap", local=name) for name in NAMES}


def east_waits(regions: Regions, launch: tuple[str, ...] | None = None) -> dict[str, App]:
    for name in NAMES:
        regions.east.run("replicate", "ap", local=name)
    return {name: regions.east.run("serve", "ap", local=name, launch=launch) for name in NAMES}


def close_west(regions: Regions) -> None:
    """Fence west, and wait until east has all its writes."""
    code, result, stderr = regions.west.region("fence", "--epoch", "2", "--reason", "a planned move")
    assert code == 0, (result, stderr)
    regions.in_step()


def around_a_promotion(
    regions: Regions, enough: Callable[[Sessions], bool], launch: tuple[str, ...] | None = None
) -> Sessions:
    sessions, east = Sessions(west_serves(regions)), east_waits(regions, launch)
    with sessions.going():
        wait_for("sessions in west", lambda: sessions.seen[True].total() > 20)
        close_west(regions)
        sessions.apps, sessions.seen = east, {True: Counter(), False: Counter()}
        regions.fail_over()
        regions.east.await_settled()
        wait_for("enough answers", lambda: enough(sessions))
    return sessions


def test_read_your_writes_is_never_falsely_claimed_across_a_promotion(regions: Regions) -> None:
    def enough(sessions: Sessions) -> bool:
        """Whether both kinds of client have over 100 responses.

        For new sessions, only responses that confirm read-your-writes count. Sessions from before the promotion never
        get that confirmation, so all their responses count.
        """
        return sessions.seen[False][True, True] > 100 and sessions.seen[True].total() > 100

    assert not around_a_promotion(regions, enough).lies


@pytest.mark.long
def test_control_unchecked_read_your_writes_claims_are_detected(regions: Regions) -> None:
    around_a_promotion(regions, lambda sessions: bool(sessions.lies), (str(HERE / "broken_sessions.py"),))


def early(out: Path) -> list[dict[str, Any]]:
    """The probe's records of reads that missed their session's write."""
    return [r for r in lines(out) if r.get("op") == "session_read" and r.get("seen") == 0]


@pytest.mark.long
def test_the_probe_reports_no_violation_for_a_miss_with_read_your_writes_false(
    regions: Regions, tmp_path: Path, request: pytest.FixtureRequest
) -> None:
    west, east, out = west_serves(regions), {}, tmp_path / "probe.jsonl"
    links = {n: regions.proxies.path(node.port) for n, node in regions.east.nodes.items()}
    for zone, own in regions.east.nodes.items():
        nodes = ",".join(f"{n}=127.0.0.1:{own.port if n == zone else link.port}" for n, link in links.items())
        regions.east.run("replicate", "ap", local=zone, NODES=nodes)
        east[zone] = regions.east.run("serve", "ap", local=zone, NODES=nodes)
    names = {n: regions.proxies.path(west[n].port) for n in NAMES}
    targets = [f"--target={n}/ap=http://127.0.0.1:{name.port}" for n, name in names.items()]
    probe = start(out, *targets, *token(tmp_path), "--rate=15", "--read-rate=60", "--duration=0")
    request.addfinalizer(probe.kill)
    wait_for("it reads", lambda: out.exists() and out.read_text().count('"session_read"') > 20)
    close_west(regions)
    for node, name in names.items():
        name.target = east[node].port
        west[node].stop()
    regions.fail_over()
    regions.east.await_settled()
    for link in links.values():  # otherwise a zone fetches a missing write from its origin
        link.cut = True
    wait_for("reads that miss their session's write", lambda: len(early(out)) > 20, pause=0.5)
    probe.terminate()
    assert probe.wait(60) == 0
    ap = report(out)["modes"]["ap"]
    assert ap["violations"] == 0, ap["examples"]
    assert {r["read_your_writes"] for r in early(out)} == {False}
    assert ap["reads"]["session_declined"] >= len(early(out))
