"""How drill reports count lost writes and check the loss window against the RPO target, also for older records."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from holdfast.evidence.history import runs
from holdfast.evidence.index_page import index_page
from holdfast.evidence.textfile import textfile
from holdfast.probe.acks import Acks, WriterLog
from holdfast.probe.records import Layout

from tests.support.service.drill_files import at, good, record, run_report, write


@pytest.mark.parametrize(
    ("lost", "window", "rpo"),
    [
        pytest.param({"cp": [6, 7]}, 3.99, 3.99, id="before the fault"),
        pytest.param({"cp": [11, 14]}, 3, 0, id="after it"),
        pytest.param({"cp": [9], "ap": [14]}, 5, 0.99, id="across the fault and both modes"),
    ],
)
def test_a_drill_fails_if_its_loss_window_exceeds_the_rpo_target(
    tmp_path: Path, lost: dict, window: float, rpo: float
) -> None:
    log = good("cp", "ap", lost=lost, gap=(15, 18))
    for target, expected in ((window - 0.1, 3), (window, 0)):
        link = record(fault={"kind": "link", "at": at(10)}, targets={"rpo_seconds": target})
        code, result = run_report(write(tmp_path / "run", link, log))
        assert code == expected
        assert (result["lost_acked_total"], result["loss_window_seconds"], result["rpo_seconds"]) == (2, window, rpo)
    assert f'holdfast_drill_loss_window_seconds{{runbook="dr_failover"}} {window}\n' in textfile(runs(tmp_path))


@pytest.mark.parametrize("after", [0, 40])
def test_an_older_record_has_a_loss_window_only_if_no_write_was_lost_after_the_fault(
    tmp_path: Path, after: int
) -> None:
    figures = {"rto_seconds": 9, "rpo_seconds": 0.5, "lost_acked_writes": 3, "lost_acked_after_fault": after}
    write(tmp_path / "run", record(measured=True, **figures))
    assert f">{3 + after}<" in index_page(runs(tmp_path), 0)
    assert ("holdfast_drill_loss_window_seconds{" in textfile(runs(tmp_path))) == (not after)


ONLY_DRILLS = {"found": 177, "drill": 177, "recovered": 0, "left": 177, "conflict": 152}
MIXED = {"found": 39, "drill": 30, "recovered": 24, "left": 15, "conflict": 11}


@pytest.mark.parametrize(
    ("counts", "numbers"),
    [
        ({}, []),
        (ONLY_DRILLS | {"application_recovered": 0, "application_conflict": 0}, []),
        (MIXED | {"application_recovered": 5, "application_conflict": 3}, [5, 9, 4, 3, 19]),
        pytest.param(ONLY_DRILLS, [], id="older, only drills"),
        pytest.param(MIXED | {"drill": 0}, [24, 39, 15, 11], id="older, only applications"),
        pytest.param(MIXED, [9, 30, 24, 15, 11], id="older, both"),
        pytest.param({"found": 3, "drill": "x"}, [], id="damaged"),
    ],
)
def test_the_headline_counts_the_applications_recovered_writes(
    tmp_path: Path, counts: dict[str, int], numbers: list[int]
) -> None:
    run_report(write(tmp_path, record(runbook="dr_failback", facts={"unreplicated_writes": counts}), good()))
    shown = "".join(re.findall(r'id="unreplicated">([^<]*)', (tmp_path / "report.html").read_text()))
    assert [int(number) for number in re.findall(r"\d+", shown)] == numbers


def test_no_part_of_the_report_counts_a_drills_overwritten_keys(tmp_path: Path) -> None:
    run_report(write(tmp_path, record(runbook="dr_failback", facts={"unreplicated_writes": ONLY_DRILLS}), good()))
    assert not re.findall(r">(177|152)<", (tmp_path / "report.html").read_text())


def test_an_overwritten_write_counts_as_lost_only_between_lost_writes() -> None:
    acks = Acks()
    acks.layout = Layout("drill:", "run", 1)
    log = acks.writers["w"] = WriterLog("cp")
    for seq, state in enumerate(["present", "superseded", "lost", "superseded", "lost", "superseded", "present"], 1):
        write = {"writer": "w", "seq": seq}
        acks.add(write | {"type": "request", "op": "write", "outcome": "ok", "m1": float(seq)})
        acks.add(write | {"type": "final", "state": state})
    assert log.lost_times() == [3, 4, 5]
