"""When zone a's edge hands over to zones b and c: handover.lua in HAProxy's interpreter, on scripted check results.

app/tests/integration/test_slow_zone.py has real checks and requests.
"""

import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.support.edge_config import HAPROXY
from tests.support.role_rendering import ROLES

Replay = Callable[[list[str]], dict[str, list[int]]]


def passed(check_ms: int, nodes_ms: int | None = 1) -> str:
    return f"UP,L7OK,{check_ms},timing:" + ("" if nodes_ms is None else f"nodes;dur={nodes_ms}")


FAST, SLOW = passed(3), passed(600)
TIMEOUT, REFUSED, DRAINING = "DOWN,L7TOUT,1000,", "DOWN,L4CON,0,", "DOWN,L7STS,2,timing:nodes;dur=1"
HANDING_OVER = "UP,L7OK,3,timing:handover"


def during(seconds: int, a: str = FAST, b: str = FAST, c: str = FAST, a2: str = "") -> list[str]:
    return [f"a1={a} a2={a2 or a} b={b} c={c}"] * seconds


@pytest.fixture
def replay(tmp_path: Path) -> Replay:
    def run(timeline: list[str]) -> dict[str, list[int]]:
        """Per peer, the seconds at which a handover starts and ends, in turn. Ten healthy seconds come before 0."""
        (tmp_path / "timeline").write_text("\n".join(during(10) + timeline))
        scripts = f"{Path(__file__).with_name('handover_replay.lua')} {ROLES}/edge/files/handover.lua"
        (tmp_path / "cfg").write_text(f"global\n lua-load {scripts} timeline\nfrontend unused\n bind 127.0.0.1:1\n")
        output = subprocess.check_output([HAPROXY, "-c", "-f", "cfg"], cwd=tmp_path, text=True)
        changes: dict[str, list[int]] = {}
        for _, second, peer, weight in (line.split() for line in output.splitlines() if line.startswith("weight")):
            changes.setdefault(peer, []).append(int(second) - 10)
            assert int(weight) == len(changes[peer]) % 2
        return changes

    return run


SLOW_MINUTES = {
    "slow instances": during(60, SLOW),
    "slow nodes": during(60, passed(3, 150)),
    "some checks pass": (during(1) + during(2, SLOW) + during(2, TIMEOUT)) * 12,
    "the other instance is stopped": during(60, SLOW, a2=REFUSED),
    "older instances": during(60, passed(600, None), passed(3, None), passed(3, None)),
    "distant peers": during(60, passed(600, 400), passed(240, 80), passed(240, 80)),
}
NO_HANDOVER = {
    "all are slow": during(60, passed(900), SLOW, passed(400)),
    "all time out": during(60, TIMEOUT, TIMEOUT, TIMEOUT) + during(2, TIMEOUT) + during(60),
    "slightly slower": during(60, passed(190)),
    "short stalls": (during(3, TIMEOUT) + during(6)) * 10,
    "one instance is fast": during(60, SLOW, a2=FAST),
    "erratic peers": (during(2, SLOW, SLOW, SLOW) + during(2, SLOW)) * 15,
    "peers are not ready": during(60, SLOW, DRAINING, REFUSED),
    "peers hand over": during(60, SLOW, HANDING_OVER, HANDING_OVER),
    "older peers hide slow nodes": during(60, passed(3, 600), passed(3, None), passed(3, None)),
    "a restart": during(5, DRAINING) + during(2, REFUSED) + during(20, TIMEOUT) + during(2, SLOW) + during(60),
}


@pytest.mark.parametrize("case", SLOW_MINUTES)
def test_a_slow_zone_hands_over_once_and_comes_back(replay: Replay, case: str) -> None:
    changes = replay(SLOW_MINUTES[case] + during(90))
    start, end = changes["b"]
    assert start <= 8 and 120 <= end <= 130
    assert changes["c"] == changes["b"]


@pytest.mark.parametrize("case", NO_HANDOVER)
def test_requests_stay_unless_a_peer_is_clearly_faster(replay: Replay, case: str) -> None:
    assert replay(NO_HANDOVER[case]) == {}


def test_only_the_faster_peer_is_chosen(replay: Replay) -> None:
    assert replay(during(60, SLOW, b=SLOW)).keys() == {"c"}


def test_a_second_peer_joins_although_the_relieved_zone_looks_fast(replay: Replay) -> None:
    changes = replay(during(6, SLOW, c=passed(300)) + during(90))
    assert changes["b"][0] < changes["c"][0] < 15
    assert len(changes["b"]) == len(changes["c"]) == 2


def test_latency_around_the_threshold_does_not_flap(replay: Replay) -> None:
    assert len(replay((during(10, passed(250)) + during(80, passed(150))) * 10)["b"]) == 1


@pytest.mark.parametrize("peer", [SLOW, REFUSED, HANDING_OVER])
def test_a_peer_that_suffers_is_relieved_before_the_hold_time_ends(replay: Replay, peer: str) -> None:
    changes = replay(during(10, SLOW) + during(8, b=peer))
    assert (len(changes["b"]), len(changes["c"])) == (2, 1)


def test_relapses_double_the_hold_time_until_the_zone_stays_well(replay: Replay) -> None:
    holds = [60, 120, 240, 480, 480]
    timeline = [line for hold in holds for line in during(5, SLOW) + during(hold + 20)]
    changes = replay(timeline + during(300) + during(5, SLOW) + during(90))["b"]
    lengths = [end - start for start, end in zip(changes[::2], changes[1::2], strict=True)]
    assert lengths == pytest.approx([*holds, 60], abs=8)
