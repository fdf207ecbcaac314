"""Whether changed zones are worse: each rule with a case that it catches, and the nearest one that it lets pass."""

from __future__ import annotations

import json
from typing import Any

import pytest
from probe_lines import Lines

from holdfast.cli import main
from holdfast.probe.judge import Verdict, evaluate, stats_by_mode
from holdfast.probe.report import NoRun


class Zones(Lines):
    """Like `Lines`, for the zones a and b on both faces: a hundred writes and as many reads of each."""

    def __init__(self, **more: dict[str, Any]) -> None:
        """``more``: by zone, how many of its requests are `failed`, `slow` or `wrong`, and its `stale_ms`."""
        super().__init__()
        run: Any = self.records[0]
        each = [(zone, mode) for zone in ("a", "b") for mode in ("cp", "ap")]
        run["targets"] = [{"zone": z, "mode": m, "url": "http://x", "writer": f"{z}-{m}"} for z, m in each]
        for zone, mode in each:
            self._zone(zone, mode, **more.get(zone, {}))

    def _zone(self, zone: str, mode: str, failed: int = 0, slow: int = 0, wrong: int = 0, stale_ms: int = 100) -> None:
        for seq in range(1, 101):
            outcome = "unavailable" if seq <= failed else "ok"
            self.write(seq, float(seq), outcome, 0.4 if seq > 100 - slow else 0.02, mode)
            told = {"staleness_ms": stale_ms} if mode == "ap" else {}
            self.read(100, -1 if seq <= wrong else 100, 100.0 + seq, mode=mode, **told)
        for record in self.records[-200:]:
            assert record is not None
            record |= {"zone": zone, "writer": f"{zone}-{mode}"}


def verdict(now: Zones, zones: tuple[str, ...] = ("a",), before: Zones | None = None) -> Verdict:
    earlier = {} if before is None else stats_by_mode(before.records, None)
    return evaluate(stats_by_mode(now.records, zones), stats_by_mode(now.records, zones, exclude=True), earlier)


@pytest.mark.parametrize(
    ("a", "b", "worse"),
    [
        ({}, {}, ""),
        ({"failed": 2}, {}, ""),
        ({"failed": 5}, {}, "5 of 200 requests failed (unavailable 5) vs 0 of 200 in the other zones"),
        ({"failed": 5}, {"failed": 5}, ""),
        ({"wrong": 1}, {}, "1 of 100 reads violated"),
        ({"wrong": 1}, {"wrong": 1}, ""),
    ],
)
def test_what_fails_is_sure(a: dict[str, Any], b: dict[str, Any], worse: str) -> None:
    found = verdict(Zones(a=a, b=b))
    assert (len(found.worse), found.sure) == ((2, True) if worse else (0, False))
    for said, mode in zip(found.worse, ("AP", "CP"), strict=False):
        assert said.startswith(f"{mode}: {worse}")


@pytest.mark.parametrize(
    ("a", "b", "worse"),
    [
        ({"slow": 10}, {}, 2),
        ({"slow": 1}, {}, 0),
        ({"slow": 10}, {"slow": 10}, 0),
        ({"stale_ms": 2500}, {}, 1),
        ({"stale_ms": 900}, {}, 0),
        ({"stale_ms": 2500}, {"stale_ms": 2000}, 0),
    ],
)
def test_what_takes_longer_may_be_a_moment_of_the_machine(a: dict[str, Any], b: dict[str, Any], worse: int) -> None:
    found = verdict(Zones(a=a, b=b))
    assert (len(found.worse), found.sure) == (worse, False)


def test_where_all_zones_are_changed_they_are_held_against_those_before() -> None:
    slow = {"a": {"slow": 10}, "b": {"slow": 10}}
    assert "400 ms, versus 20 ms before" in verdict(Zones(**slow), ("a", "b"), Zones()).worse[0]
    assert not verdict(Zones(**slow), ("a", "b"), Zones(**slow)).worse
    assert not verdict(Zones(**slow), ("a",), Zones()).worse, "the machine has more to do than before"


def test_a_change_of_one_zone_that_harms_all_is_seen() -> None:
    all_fail = Zones(a={"failed": 50}, b={"failed": 50})
    assert not verdict(all_fail).worse, "the control: beside the others it looks as good"
    assert "0 of 400 before the change" in verdict(all_fail, before=Zones()).worse[0]


def test_a_zone_that_nobody_reached_is_not_as_good() -> None:
    nobody = Zones()
    nobody.records = [line for line in nobody.records if line is None or line.get("zone") != "a"]
    assert verdict(nobody).worse == ("no requests went through the updated zones",)
    few = Zones()
    few.records = [line for line in few.records if line is None or line.get("zone") != "a" or line["m0"] < 1020]
    assert "too few" in verdict(few).worse[0]


def test_a_file_without_a_run_is_refused() -> None:
    with pytest.raises(NoRun):
        stats_by_mode([None], None)


def test_the_command_says_it_by_exit_code_and_figures(tmp_path: Any, capsys: pytest.CaptureFixture[str]) -> None:
    cases = {"good": Zones(), "slow": Zones(a={"slow": 10}), "broken": Zones(a={"failed": 50})}
    for name, zones in cases.items():
        (tmp_path / name).write_text("".join(json.dumps(line) + "\n" for line in zones.records))

    def ask(name: str, *more: str) -> tuple[int, str]:
        code = main(["probe", "judge", str(tmp_path / name), "--changed", "a", *more])
        said = capsys.readouterr()
        return code, said.out + said.err

    assert [ask(name)[0] for name in cases] == [0, 4, 3]
    assert "changed: AP 200 requests, 50 failed, p99 20 ms, 100 ms stale; CP 200" in ask("broken")[1]
    told = json.loads(ask("slow", "--json", "--before", str(tmp_path / "good"))[1])
    assert (told["sure"], told["changed"]["cp"]["p99_ms"], told["before"]["cp"]["requests"]) == (False, 400.0, 400)
    assert "with --before" in ask("good", "--changed", "b")[1]
