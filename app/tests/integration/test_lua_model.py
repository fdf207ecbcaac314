"""The simulator's models of the Lua scripts give the same replies, and leave the same state, as the scripts on Redis.

The scripts run unchanged, except that the test supplies the clock and the run id (simulation/differential/prelude.lua).
A failure prints its seed and commands, and recurs on every run.

Not compared, because the simulator does not model them:

- The scripts in NOT_COMPARED. Every verify_claim succeeds in the model, and polls read its state directly.
- Full nodes, size limits, and the order and page boundaries of scans. Whole scans are compared.
- CP: listings with a prefix, without values or without an index; a damaged index; the guard's membership record,
  restore markers and verification time. Of cp_collect_scan, only early collection is compared: the other worlds choose
  candidates more eagerly on purpose.
- AP: session records, the key index, the value that a read returns, conflict reports, the `safe` mark, the omission of
  expired values from digests, approximate trimming of the outbox, and node names of unequal length.
- region_move, other than fencing and unfencing.

Also not compared: what a crash loses, and the changes that a world makes directly to a node's state, such as a
promotion or the reset of AP positions for a repair.
"""

from __future__ import annotations

from collections.abc import Iterator

import pytest
import redis

from holdfast.nodes import scripts
from holdfast.versions import Version

from app.tests.simulation.ap_node import ApNode, Entry
from app.tests.simulation.differential.ap_pair import ApPair
from app.tests.simulation.differential.cp_pair import CpPair
from app.tests.simulation.differential.pair import Mismatch, Pair
from app.tests.simulation.differential.region_pairs import ExpiryPair, LeasePair, SwitchoverPair
from app.tests.simulation.differential.server import Server
from tests.support.service.cluster import PASSWORD, Node

SEEDS, MORE_SEEDS = range(10), range(10, 300)
#: The outcomes that SEEDS must reach for each script: success with or without a change of state, and each refusal.
OUTCOMES = {
    CpPair: {
        "cp_query": "unchanged GUARD UNVERIFIED",
        "cp_store": "changed unchanged GUARD UNVERIFIED FLOOR",
        "cp_store_reserve": "changed unchanged GUARD FLOOR",
        "cp_prepare": "changed unchanged GUARD",
        "cp_prepare_if": "changed unchanged GUARD",
        "cp_list": "unchanged GUARD",
        "cp_collect_lock": "changed GUARD BUSY",
        "cp_collect_held": "unchanged GUARD BUSY",
        "cp_collect_drop": "changed unchanged GUARD",
        "repair_look": "unchanged",
        "repair_move": "changed GUARD",
        "repair_page": "unchanged GUARD",
        "repair_older": "unchanged GUARD",
        "repair_fetch": "unchanged GUARD",
        "repair_merge": "changed unchanged GUARD FLOOR",
        "repair_promises": "changed unchanged GUARD",
        "repair_floor": "changed unchanged GUARD",
        "verify_mark": "changed GUARD CHANGED",
        "verify_report": "changed unchanged GUARD",
        "verify_keys": "unchanged GUARD CHANGED",
        "verify_missing": "unchanged GUARD",
        "verify_read": "unchanged GUARD",
        "verify_replace": "changed unchanged GUARD CHANGED",
        "verify_floor": "changed GUARD CHANGED",
        "verify_index": "unchanged GUARD CHANGED",
    },
    ApPair: {
        "ap_write": "changed GUARD LATE",
        "ap_delete": "changed GUARD LATE",
        "ap_read": "unchanged GUARD",
        "ap_apply": "changed unchanged GUARD CURSOR MARK",
        "ap_replay": "changed GUARD CURSOR",
        "ap_restamp": "changed GUARD",
        "ap_unpark": "changed unchanged",
        "ap_trim": "changed unchanged",
        "ap_digest_put": "changed GUARD",
        "ap_digest_get": "changed",  # it runs in the same command as ap_digest_put
        "ap_collect_look": "unchanged GUARD",
        "ap_collect_mark": "changed GUARD LATE",
        "ap_collect_drop": "changed unchanged GUARD LATE",
        "repair_ap_purge": "changed GUARD",
        "repair_ap_marks": "changed GUARD",
        **dict.fromkeys(("ap_status", "ap_pull", "ap_scan", "ap_some", "ap_parked", "ap_future"), "unchanged"),
        **dict.fromkeys(("ap_digest", "ap_marks", "ap_collect_scan"), "unchanged"),
    },
    SwitchoverPair: {"region_move": "changed GUARD", "region_vote": "changed unchanged"},
    LeasePair: {
        "witness_swap": "changed unchanged",
        "region_switch": "changed GUARD LATE",
        "region_lease_report": "changed unchanged",
    },
    ExpiryPair: {"cp_collect_scan": "unchanged", "ap_collect_scan": "unchanged"},
}
NOT_COMPARED = {
    *("ap_list", "bootstrap_stamp", "clock_read", "cp_hint", "guard_read", "guard_record", "horizon_read"),
    *("horizon_record", "index_build", "lease", "limit_count", "region_compare_page", "region_compare_some"),
    *("region_heartbeat", "region_poll", "session_read", "verify_claim", "witness_poll"),
}


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    node = Node("a", tmp_path_factory.mktemp("redis"))
    node.extra = ["appendonly no", "stream-node-max-entries 1"]  # the latter makes XTRIM ~ exact
    try:
        node.start()
        yield node
    finally:
        node.kill()


@pytest.fixture
def server(node: Node) -> Iterator[Server]:
    """A connection without a timeout, so that a paused machine cannot fail a test."""
    options = {"username": "tester", "password": PASSWORD, "protocol": 2, "socket_timeout": None}
    with redis.Redis("127.0.0.1", node.port, single_connection_client=True, **options) as client:
        yield Server(client)


def run(pair: type[Pair], server: Server, seeds: range = SEEDS, control: str = "") -> set[tuple[str, str]]:
    return {outcome for seed in seeds for outcome in pair(server, seed, control).run()}


@pytest.mark.parametrize("seeds", [SEEDS, pytest.param(MORE_SEEDS, marks=pytest.mark.long)], ids=["few", "many"])
@pytest.mark.parametrize("pair", OUTCOMES)
def test_the_model_agrees_with_the_scripts(server: Server, pair: type[Pair], seeds: range) -> None:
    wanted = {(script, outcome) for script, outcomes in OUTCOMES[pair].items() for outcome in outcomes.split()}
    missed = wanted - run(pair, server, seeds)
    assert not missed, f"no sequence reached {sorted(missed)}"


def test_a_write_that_skips_a_replaced_version_carries_its_counter_into_the_next_millisecond(server: Server) -> None:
    pair = ApPair(server, 0)
    pair.reset()
    latest, replaced = (str(Version(1, server.now_ms, counter, "a")) for counter in (0xFFFE, 0xFFFF))
    pair.check("apply", pair.memory.incarnation, "b", "*", "", [Entry(0, "x", latest, "old", frozenset({replaced}))], 0)
    model, real = pair.both("write", "x", "new", (0, 0), None)
    assert real[0] == model[0] == str(Version(1, server.now_ms + 1, 0, "a"))


def test_every_script_is_compared_or_listed_as_not_compared() -> None:
    names = {script.name for script in vars(scripts).values() if isinstance(script, scripts.Script)}
    assert names.difference(*OUTCOMES.values()) == NOT_COMPARED


@pytest.mark.parametrize(
    ("pair", "script", "old", "new"),
    [
        (CpPair, "cp_store", "tag <= c[1]", "tag < c[1]"),
        (CpPair, "cp_query", "if floor > tag then tag = floor end", ""),  # changes only a reply
        (CpPair, "verify_report", "'damaged', '1'", "'other', '1'"),  # changes only the state
        (ApPair, "ap_replay", "21) > limit", "21) >= limit"),
        (ApPair, "ap_write", "if floor > limit then floor = limit end", ""),
        (SwitchoverPair, "region_vote", "g[2] == 'fenced' and ", ""),
        (LeasePair, "region_switch", "> tonumber(ARGV[8])", ">= tonumber(ARGV[8])"),
        (ExpiryPair, "cp_collect_scan", "<= horizon", "< horizon"),
    ],
)
def test_a_mutated_script_is_noticed(server: Server, pair: type[Pair], script: str, old: str, new: str) -> None:
    source = scripts.load(script).source.decode()
    assert source.count(old) == 1
    server.load(script, source.replace(old, new))
    with pytest.raises(Mismatch):
        run(pair, server)


@pytest.mark.parametrize(
    ("pair", "control"),
    [
        (CpPair, "open promise collected"),
        (CpPair, "the highest tag wins"),
        (SwitchoverPair, "votes can change"),
        (LeasePair, "lease holders leave the report"),
        (ExpiryPair, "no seal"),
    ],
)
def test_a_mutated_model_is_noticed(server: Server, pair: type[Pair], control: str) -> None:
    with pytest.raises(Mismatch):
        run(pair, server, control=control)


def test_a_mutated_ap_model_is_reported_with_the_seed_and_commands(server: Server, monkeypatch) -> None:
    monkeypatch.setattr(ApNode, "trim", lambda _node, _point: None)
    with pytest.raises(Mismatch, match="outbox") as failure:
        ApPair(server, 3).run()
    heading, *commands = failure.value.__notes__[0].splitlines()
    assert "seed 3" in heading
    assert "trim" in commands[-1]
