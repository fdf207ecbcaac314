"""The canary check. Each rule has a case that fails it and a borderline case that passes."""

from __future__ import annotations

import json
from typing import Any

import pytest

from holdfast.cli import main
from holdfast.probe.canary import Verdict, evaluate, stats_by_mode
from holdfast.probe.report import NoRun

from tests.support.service.probe_lines import Lines


class Zones(Lines):
    """A log for zones a and b in both modes, each with 100 writes and 100 reads."""

    def __init__(self, **more: dict[str, Any]) -> None:
        """``more`` maps a zone to its counts of `failed`, `slow` and `wrong` requests, and its `stale_ms`."""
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
            result = {"staleness_ms": stale_ms} if mode == "ap" else {}
            self.read(100, -1 if seq <= wrong else 100, 100.0 + seq, mode=mode, **result)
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
def test_more_failures_or_violations_are_a_conclusive_regression(
    a: dict[str, Any], b: dict[str, Any], worse: str
) -> None:
    found = verdict(Zones(a=a, b=b))
    assert (len(found.worse), found.sure) == ((2, True) if worse else (0, False))
    for output, mode in zip(found.worse, ("AP", "CP"), strict=False):
        assert output.startswith(f"{mode}: {worse}")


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
def test_higher_latency_or_staleness_is_an_inconclusive_regression(
    a: dict[str, Any], b: dict[str, Any], worse: int
) -> None:
    found = verdict(Zones(a=a, b=b))
    assert (len(found.worse), found.sure) == (worse, False)


def test_latency_is_compared_with_the_baseline_only_if_all_zones_changed() -> None:
    slow = {"a": {"slow": 10}, "b": {"slow": 10}}
    assert "400 ms, versus 20 ms before" in verdict(Zones(**slow), ("a", "b"), Zones()).worse[0]
    assert not verdict(Zones(**slow), ("a", "b"), Zones(**slow)).worse
    assert not verdict(Zones(**slow), ("a",), Zones()).worse, "a slowdown shared by an unchanged zone must not count"


def test_the_baseline_reveals_a_change_that_harms_every_zone() -> None:
    all_fail = Zones(a={"failed": 50}, b={"failed": 50})
    assert not verdict(all_fail).worse, "control: the other zones are equally bad"
    assert "0 of 400 before the change" in verdict(all_fail, before=Zones()).worse[0]


def test_a_zone_with_too_few_requests_does_not_pass() -> None:
    nobody = Zones()
    nobody.records = [line for line in nobody.records if line is None or line.get("zone") != "a"]
    assert verdict(nobody).worse == ("no requests went through the updated zones",)
    few = Zones()
    few.records = [line for line in few.records if line is None or line.get("zone") != "a" or line["m0"] < 1020]
    assert "too few" in verdict(few).worse[0]


def test_a_probe_log_without_a_run_record_is_refused() -> None:
    with pytest.raises(NoRun):
        stats_by_mode([None], None)


def test_the_command_reports_through_its_exit_code_and_statistics(
    tmp_path: Any, capsys: pytest.CaptureFixture[str]
) -> None:
    cases = {"good": Zones(), "slow": Zones(a={"slow": 10}), "broken": Zones(a={"failed": 50})}
    for name, zones in cases.items():
        (tmp_path / name).write_text("".join(json.dumps(line) + "\n" for line in zones.records))

    def ask(name: str, *more: str) -> tuple[int, str]:
        code = main(["probe", "canary", str(tmp_path / name), "--changed", "a", *more])
        output = capsys.readouterr()
        return code, output.out + output.err

    assert [ask(name)[0] for name in cases] == [0, 4, 3]
    assert "changed: AP 200 requests, 50 failed, p99 20 ms, 100 ms stale; CP 200" in ask("broken")[1]
    result = json.loads(ask("slow", "--json", "--before", str(tmp_path / "good"))[1])
    assert (result["sure"], result["changed"]["cp"]["p99_ms"], result["before"]["cp"]["requests"]) == (
        False,
        400.0,
        400,
    )
    assert "with --before" in ask("good", "--changed", "b")[1]
