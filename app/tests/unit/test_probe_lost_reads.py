"""Which stale reads the report attributes to lost writes, including lost writes that were later overwritten."""

from __future__ import annotations

import pytest

from tests.support.service.probe_lines import healthy


@pytest.mark.parametrize(
    ("lost", "read_at", "explained"),
    [
        ([7, 9], 11.0, 1),  # write 8 was acknowledged between the lost writes
        ([6, 7], 11.0, 1),  # write 8 came right after the lost writes
        ([9, 10], 11.0, 1),  # write 8 came right before the lost writes
        ([2, 3], 11.0, 0),  # the loss ended earlier, so it does not explain missing write 8
        ([7, 9], 8.5, 0),  # the read was stale before the fault
        ([], 11.0, 0),
    ],
)
def test_a_stale_read_of_an_overwritten_key_is_attributed_to_adjacent_lost_writes(
    lost: list[int], read_at: float, explained: int
) -> None:
    lines = healthy(10)
    lines.read(8, 0, read_at)
    lines.verified(present=[s for s in range(1, 11) if s not in (8, *lost)], lost=lost, superseded=[8])
    reads = lines.report()["modes"]["cp"]["reads"]
    assert (reads["stale"], reads["stale_of_lost_writes"]) == (1, explained)


@pytest.mark.parametrize(
    ("reads", "explained"),
    [
        ([(8, 10.6), (0, 11.0)], 0),  # the new region returned write 8, so that write survived
        ([(24, 10.6), (0, 11.0)], 0),  # the new region returned a later write to the same key
        ([(8, 10.6), (0, 10.605)], 1),  # concurrent reads
        ([(8, 9.5), (0, 11.0)], 1),  # only the old region returned write 8
        ([(0, 11.0), (24, 11.5)], 1),
        ([(0, 10.6), (0, 11.0)], 2),
    ],
)
@pytest.mark.parametrize("gone", ["superseded", "lost"])
def test_a_stale_read_is_not_attributed_to_data_loss_if_the_write_was_seen_after_recovery(
    reads: list[tuple[int, float]], explained: int, gone: str
) -> None:
    lines = healthy(10)
    for seen, at in reads:
        lines.read(8, seen, at)
    states = {"lost": [7, 9], "superseded": []} | {gone: [8] if gone == "superseded" else [7, 8, 9]}
    lines.verified(present=[s for s in range(1, 11) if s not in (7, 8, 9)], **states)
    counts = lines.report()["modes"]["cp"]["reads"]
    assert counts["stale"] == sum(seen == 0 for seen, _ in reads)
    assert counts["stale_of_lost_writes"] == explained


def test_there_is_no_recovery_until_a_write_is_acknowledged_after_the_loss() -> None:
    lines = healthy(9)
    lines.write(10, 10.0, "timeout")
    lines.read(8, 8, 10.6)
    lines.read(8, 0, 11.0)
    lines.verified(present=[1, 2, 3, 4, 5, 6], lost=[7, 9], superseded=[8])
    assert lines.report()["modes"]["cp"]["reads"]["stale_of_lost_writes"] == 1


@pytest.mark.parametrize(("epoch", "explained"), [(1, 1), (2, 0)])
def test_a_slow_last_write_is_part_of_the_loss_if_the_old_region_acknowledged_it(epoch: int, explained: int) -> None:
    lines = healthy(7)
    lines.write(8, 8.0, seconds=2.5, version=f"{epoch:08x}.01")
    lines.read(8, 0, 11.0)
    lines.write(12, 12.0, version="00000002.02")
    lines.verified(present=[1, 2, 3, 4, 5, 12], lost=[6, 7], superseded=[8])
    assert lines.report()["modes"]["cp"]["reads"]["stale_of_lost_writes"] == explained
