"""The decisions of repairs, membership changes and settling, on in-memory nodes. tests/simulation covers faults."""

from __future__ import annotations

import itertools
from collections.abc import Callable
from copy import deepcopy
from dataclasses import replace

import pytest

from holdfast.cp.contract import GuardMismatch, NotDone, Register, Reply
from holdfast.nodes.guard import FENCED, MEMBER, PROMOTED, RECOVERING, Guard
from holdfast.region.settle import settle
from holdfast.repair.heal import WINDOW, copy_all, heal, readmit
from holdfast.repair.last_resort import heal_all, readmit_all, usable
from holdfast.repair.membership import Change, Goal
from holdfast.repair.plan import (
    Code,
    Compare,
    Done,
    DropKeys,
    Fetch,
    Fetched,
    Floor,
    Inspect,
    Merge,
    NodeState,
    Older,
    Page,
    Round,
    Rows,
    Step,
    StepReply,
    Steps,
    Stopped,
    SwapGuard,
    check_target,
    inspect_nodes,
    raise_interrupted,
    valid,
)
from holdfast.repair.reconcile import repair_floors
from holdfast.repair.sync import sync_voters

NAMES = ("a", "b", "c")


def guard(node: str, epoch: int = 1, state: str = MEMBER, region_epoch: int = 1) -> Guard:
    return Guard(state, "lab", node, region_epoch, epoch, f"inc-{node}")


def seen(*guards: Guard | None, empty: bool = False) -> dict[str, NodeState]:
    return {n: NodeState(g, empty, f"run-{n}") for n, g in zip(NAMES, guards, strict=False)}


class Nodes:
    """Fake nodes that keep their guards and registers in memory. The nodes listed in ``away`` are unreachable."""

    def __init__(self, *guards: Guard | None) -> None:
        self.guards: dict[str, Guard | None] = dict(zip(NAMES, guards, strict=True))
        self.data: dict[str, dict[str, Register]] = {n: {} for n in NAMES}
        self.floors: dict[str, str] = dict.fromkeys(NAMES, "")
        self.histories = dict.fromkeys(NAMES, 0)
        self.away: set[str] = set()
        self.rounds, self.largest_round, self.values_per_fetch = 0, 0, 10

    def put(self, node: str, key: str, counter: int, value: str) -> None:
        self.data[node][key] = Register(f"{counter:016x}", "v", value)

    def drive(self, steps: Steps) -> object:
        replies: list[StepReply] | None = None
        try:
            while True:
                requests: Round = next(steps) if replies is None else steps.send(replies)
                self.rounds, self.largest_round = self.rounds + 1, max(self.largest_round, len(requests))
                replies = [self.answer(node, step) for node, step in requests]
        except StopIteration as end:
            return end.value

    def answer(self, node: str, step: Step) -> StepReply:
        if node in self.away:
            return NotDone("connect", True)
        held, data = self.guards[node], self.data[node]
        if isinstance(step, Inspect):
            return NodeState(held, not data, f"run-{node}", self.floors[node], self.histories[node])
        if isinstance(step, SwapGuard):
            if step.expected != held:
                return GuardMismatch(held)
            self.guards[node] = step.new
            self.histories[node] = max(self.histories[node], step.history)
            return Done()
        if step.guard != held:
            return GuardMismatch(held)
        if isinstance(step, Floor):
            self.floors[node] = max(self.floors[node], step.floor)
            return Done()
        if isinstance(step, DropKeys):
            for key, tag in step.rows:
                if key in data and data[key].tag == tag:
                    del data[key]
            return Done()
        if isinstance(step, Page):
            end = int(step.cursor) + 10
            page = [(k, r.tag) for k, r in data.items()][end - 10 : end]
            return Rows(f"run-{node}", str(end) if end < len(data) else "0", len(page), page)
        if isinstance(step, Compare):
            return Older({k: tag for k, tag in step.page if k not in data or data[k].tag < tag})
        if isinstance(step, Fetch):
            keys = step.keys[: self.values_per_fetch]
            return Fetched(len(keys), {k: data[k] for k in keys})
        if isinstance(step, Merge):
            data.update({k: r for k, r in step.registers.items() if k not in data or data[k].tag < r.tag})
            return Done()
        return Reply(data.get(step.key, Register("", "v", None)))


def quiet(_phase: str, _source: str, _looked: int, _copied: int) -> None:
    pass


def test_only_current_and_unsuspected_members_are_valid() -> None:
    assert set(valid(seen(guard("a"), guard("b"), None), NAMES, "lab", frozenset())) == {"a", "b"}
    assert set(valid(seen(guard("a"), guard("b"), guard("c", state=RECOVERING)), NAMES, "lab", frozenset("a"))) == {"b"}
    stale = seen(guard("a", 3), guard("b", 3), guard("c", 2))
    assert set(valid(stale, NAMES, "lab", frozenset())) == {"a", "b"}
    interrupted = valid(seen(guard("a", 3), guard("b", 2), None), NAMES, "lab", frozenset())
    assert set(interrupted) == {"a", "b"}
    assert raise_interrupted(interrupted, NAMES)
    assert not raise_interrupted(valid(stale, NAMES, "lab", frozenset()), NAMES)
    older = seen(guard("a", 1, region_epoch=2), guard("b", 9), guard("c", 1, region_epoch=2))
    assert set(valid(older, NAMES, "lab", frozenset())) == {"a", "c"}


def test_repair_copies_the_highest_tag_from_both_sources() -> None:
    nodes = Nodes(guard("a"), guard("b"), None)
    for i in range(100):
        nodes.put("a", f"k{i}", 1, "old")
    nodes.put("b", "k1", 2, "new")
    nodes.put("b", "only", 1, "b's")
    healed = nodes.drive(heal("c", NAMES, "lab", "fresh", quiet))
    assert nodes.guards["c"] == Guard(RECOVERING, "lab", "c", 1, 1, "fresh")
    assert {n: g.membership_epoch for n, g in nodes.guards.items() if g} == {"a": 2, "b": 2, "c": 1}
    assert nodes.drive(readmit("c", healed, NAMES, "lab")) == Guard(MEMBER, "lab", "c", 1, 2, "fresh")  # type: ignore[arg-type]
    assert len(nodes.data["c"]) == 101
    assert nodes.data["c"]["k1"].value == "new"


def filled(nodes: Nodes) -> Nodes:
    for i in range(1000):
        nodes.put("a", f"k{i}", 1, "value")
    return nodes


def copied(nodes: Nodes) -> bool:
    return nodes.drive(copy_all("c", guard("c"), "a", guard("a"), quiet)) and nodes.data["c"] == nodes.data["a"]


def test_a_copy_takes_one_round_per_page_and_large_values_do_not_pile_up() -> None:
    small, large = (filled(Nodes(*map(guard, NAMES))) for _ in range(2))
    large.values_per_fetch = 1
    assert copied(small)
    assert small.rounds == 100 + 3
    assert copied(large)
    assert large.largest_round <= 2 * WINDOW


@pytest.mark.parametrize("kind", [Page, Compare, Fetch, Merge])
@pytest.mark.parametrize("every", [1, 7])
def test_a_copy_survives_occasional_failures_but_not_a_lasting_one(kind: type, every: int) -> None:
    asked = itertools.count()

    class Flaky(Nodes):
        def answer(self, node: str, step: Step) -> StepReply:
            if isinstance(step, kind) and next(asked) % every == 0:
                return NotDone("timeout", False)
            return super().answer(node, step)

    assert copied(filled(Flaky(*map(guard, NAMES)))) is (every > 1)


@pytest.mark.parametrize(("changed", "ends"), [(guard("a", 2), True), (replace(guard("a"), incarnation="new"), False)])
def test_a_copy_survives_an_epoch_raise_on_its_source_but_not_a_new_incarnation(changed: Guard, ends: bool) -> None:
    class Changing(Nodes):
        def answer(self, node: str, step: Step) -> StepReply:
            if self.rounds == 50:
                self.guards["a"] = changed
            return super().answer(node, step)

    assert copied(filled(Changing(*map(guard, NAMES)))) is ends


def test_repair_without_a_quorum_reports_exactly_the_possibly_deleted_values() -> None:
    def named(kept: frozenset[str], b_lacks: bool = True) -> list[str]:
        nodes = Nodes(guard("a"), guard("b", state=RECOVERING), guard("c", state=RECOVERING))
        nodes.floors.update(a=f"{9:016x}")
        nodes.put("c", "old", 5, "collected, or the last copy")
        nodes.put("c", "new", 10, "above the floor")
        nodes.put("a", "member's", 5, "a member has it: not collected")
        for name in ("a", "b", "c"):
            nodes.put(name, "everywhere", 5, "nobody lacks it")
        nodes.put("c", "overwritten", 5, "old")
        nodes.put("b", "overwritten", 11, "new")
        nodes.data["c"]["deleted"] = Register(f"{5:016x}", "d", None)
        if not b_lacks:
            for name in ("a", "b"):
                nodes.put(name, "old", 5, "collected, or the last copy")
        in_doubt: list[str] = []
        nodes.drive(heal_all(NAMES, "lab", lambda: "fresh", quiet, kept, in_doubt.extend))
        assert nodes.data["a"]["old"].value == "collected, or the last copy", "the repair must keep the value"
        return in_doubt

    assert named(frozenset("a")) == ["old"]
    assert named(frozenset()) == ["member's", "old"], "if no node kept its data, both keys are in doubt"
    assert named(frozenset("a"), b_lacks=False) == []
    assert named(frozenset("c")) == ["member's"], "a key on c is not in doubt, because c kept its data"


def test_a_repaired_node_takes_the_highest_floor_and_drops_possibly_collected_keys() -> None:
    def healed_node(take_floor: bool) -> Nodes:
        nodes = Nodes(guard("a"), guard("b"), guard("c", state=RECOVERING))
        nodes.floors.update(a=f"{5:016x}", b=f"{9:016x}")
        nodes.put("a", "kept", 3, "on a")
        nodes.put("c", "kept", 2, "older")
        nodes.put("c", "collected", 8, "from an old disk")
        nodes.put("c", "newer", 10, "above the floor")
        nodes.drive(heal("c", NAMES, "lab", "fresh", quiet, take_floor=take_floor))
        return nodes

    nodes = healed_node(take_floor=True)
    assert nodes.floors["c"] == f"{9:016x}"
    assert {k: r.value for k, r in nodes.data["c"].items()} == {"kept": "on a", "newer": "above the floor"}
    assert "collected" in healed_node(take_floor=False).data["c"]


@pytest.mark.parametrize(
    ("target", "code"),
    [
        (guard("c", state=FENCED), Code.FENCED),
        (replace(guard("c"), node="z"), Code.WRONG_NODE),
        (None, Code.DATA_WITHOUT_GUARD),
    ],
)
def test_a_fenced_foreign_or_unguarded_target_is_refused(target: Guard | None, code: Code) -> None:
    nodes = Nodes(guard("a"), guard("b"), target)
    nodes.put("c", "k", 1, "v")
    with pytest.raises(Stopped) as stopped:
        nodes.drive(heal("c", NAMES, "lab", "fresh", quiet))
    assert stopped.value.code is code
    assert nodes.guards["c"] == target, "a refused repair must not change the guard"


def test_a_repaired_node_inherits_the_restore_epoch() -> None:
    """Otherwise repairing every node in turn would erase that epoch, and a pre-restore replica would be accepted."""
    nodes = Nodes(guard("a"), guard("b"), None)
    nodes.histories["b"] = 5
    nodes.drive(heal("c", NAMES, "lab", "fresh", quiet))
    assert nodes.histories == {"a": 0, "b": 5, "c": 5}
    nodes.histories["c"] = 7
    nodes.drive(heal("c", NAMES, "lab", "again", quiet))
    assert nodes.histories["c"] == 7
    nodes = Nodes(guard("a"), guard("b"), None)
    nodes.histories["b"] = 5
    nodes.drive(heal_all(NAMES, "lab", lambda: "fresh", quiet))
    assert nodes.histories == dict.fromkeys(NAMES, 5)


def test_a_node_from_an_older_region_epoch_must_be_wiped_before_repair() -> None:
    nodes = Nodes(guard("a", region_epoch=2), guard("b", region_epoch=2), guard("c", state=RECOVERING))
    nodes.put("c", "k", 1, "v")
    with pytest.raises(Stopped) as stopped:
        nodes.drive(heal("c", NAMES, "lab", "fresh", quiet))
    assert stopped.value.code is Code.MUST_EMPTY
    nodes.data["c"].clear()
    nodes.drive(heal("c", NAMES, "lab", "fresh", quiet))


def test_a_node_marked_by_a_promotion_and_then_excluded_must_be_wiped() -> None:
    """After an interrupted promotion, the other nodes settled without node c, discarding the writes that only c had."""
    others = seen(guard("a", 2, region_epoch=2), guard("b", 2, region_epoch=2))
    copy = NodeState(guard("c", state=RECOVERING, region_epoch=2), False, "run-c", marked=True)
    with pytest.raises(Stopped) as stopped:
        check_target("c", others | {"c": copy}, "lab")
    assert stopped.value.code is Code.MUST_EMPTY
    for able in (replace(copy, empty=True), replace(copy, marked=False)):
        assert check_target("c", others | {"c": able}, "lab") == able


def test_repair_is_refused_with_only_one_source() -> None:
    nodes = Nodes(guard("a"), guard("b"), None)
    nodes.away = {"b"}
    with pytest.raises(Stopped) as stopped:
        nodes.drive(heal("c", NAMES, "lab", "fresh", quiet))
    assert stopped.value.code is Code.NO_MAJORITY
    assert nodes.guards["c"] is None


def test_a_suspect_node_is_not_used_as_a_source() -> None:
    nodes = Nodes(guard("a"), guard("b"), None)
    with pytest.raises(Stopped) as stopped:
        nodes.drive(heal("c", NAMES, "lab", "fresh", quiet, suspects=frozenset({"b"})))
    assert stopped.value.code is Code.NO_MAJORITY


def test_a_node_wiped_during_its_repair_is_not_readmitted() -> None:
    nodes = Nodes(guard("a"), guard("b"), None)
    healed = nodes.drive(heal("c", NAMES, "lab", "fresh", quiet))
    nodes.guards["c"] = None
    with pytest.raises(Stopped) as stopped:
        nodes.drive(readmit("c", healed, NAMES, "lab"))  # type: ignore[arg-type]
    assert stopped.value.code is Code.OVERTAKEN
    assert nodes.guards["c"] is None


def test_repair_all_keeps_the_highest_tag_of_each_key_and_raises_the_region_epoch() -> None:
    nodes = Nodes(guard("a", state=RECOVERING), None, guard("c", 4))
    nodes.put("a", "k", 1, "a's")
    nodes.put("c", "k", 2, "c's")
    nodes.put("a", "only", 1, "x")
    counter = iter(range(9))
    guards = nodes.drive(heal_all(NAMES, "lab", lambda: f"fresh-{next(counter)}", quiet))
    nodes.drive(readmit_all(guards))  # type: ignore[arg-type]
    for held in nodes.data.values():
        assert {k: r.value for k, r in held.items()} == {"k": "c's", "only": "x"}
    assert {(g.state, g.region_epoch, g.membership_epoch) for g in nodes.guards.values() if g} == {(MEMBER, 2, 5)}


def test_repair_all_excludes_a_node_behind_the_region_epoch_of_the_majority() -> None:
    two = seen(guard("a", state=RECOVERING, region_epoch=2), guard("b", state=RECOVERING, region_epoch=2), guard("c"))
    assert usable(two, NAMES, "lab") == ["a", "b"]
    one = seen(guard("a", state=RECOVERING, region_epoch=2), guard("b", state=RECOVERING), guard("c"))
    assert usable(one, NAMES, "lab") == ["a", "b", "c"]
    with pytest.raises(Stopped):
        usable({"a": two["a"]}, NAMES, "lab")
    with pytest.raises(Stopped) as stopped:
        usable(one | {"b": NodeState(guard("b", state=FENCED), False, "run-b")}, NAMES, "lab")
    assert stopped.value.code is Code.FENCED


class Faulty(Nodes):
    """Nodes that time out on each request for which ``fails(node, step)`` is true."""

    def __init__(self, fails: Callable[[str, Step], bool], *guards: Guard | None) -> None:
        super().__init__(*guards)
        self.fails = fails

    def answer(self, node: str, step: Step) -> StepReply:
        return NotDone("timeout", False) if self.fails(node, step) else super().answer(node, step)


def refusal(nodes: Nodes, steps: Steps, cause: str) -> Code:
    """Assert that the procedure stops with ``cause`` and changes nothing. Return its exit code."""
    before = deepcopy((nodes.guards, nodes.data, nodes.floors))
    with pytest.raises(Stopped, match=cause) as stopped:
        nodes.drive(steps)
    assert (nodes.guards, nodes.data, nodes.floors) == before
    return stopped.value.code


@pytest.mark.parametrize(
    ("stranger", "code"),
    [
        (None, Code.DATA_WITHOUT_GUARD),
        (guard("z"), Code.WRONG_NODE),
        (replace(guard("c"), region="x"), Code.WRONG_NODE),
    ],
)
def test_repair_all_does_not_merge_foreign_data(stranger: Guard | None, code: Code) -> None:
    nodes = Nodes(guard("a"), None, stranger)
    nodes.put("c", "k", 1, "foreign")
    assert refusal(nodes, heal_all(NAMES, "lab", lambda: "fresh", quiet), "^c:") is code


@pytest.mark.parametrize(("kind", "reports"), [(Floor, 0), (Page, 0), (Fetch, 1)])
def test_repair_all_stops_if_a_node_fails_and_a_rerun_recovers_its_data(kind: type, reports: int) -> None:
    nodes = Faulty(lambda node, step: node == "c" and isinstance(step, kind), None, None, guard("c"))
    nodes.floors["c"] = f"{1:016x}"
    nodes.put("c", "k", 2, "the last copy")
    in_doubt: list[list[str]] = []
    with pytest.raises(Stopped) as stopped:
        nodes.drive(heal_all(NAMES, "lab", lambda: "fresh", quiet, in_doubt=in_doubt.append))
    assert stopped.value.code is Code.UNREACHABLE
    assert {g.state for g in nodes.guards.values()} == {RECOVERING}
    assert len(in_doubt) == reports, "possibly deleted keys are reported only after a complete scan"
    nodes.fails = lambda *_: False
    nodes.drive(heal_all(NAMES, "lab", lambda: "again", quiet))
    assert nodes.data["a"]["k"].value == "the last copy"


@pytest.mark.parametrize("silent", ["a", "abc"])
def test_repair_all_keeps_the_floor_of_a_node_that_misses_one_poll(silent: str) -> None:
    def fails(node: str, step: Step) -> bool:
        return node in silent and isinstance(step, Inspect) and nodes.rounds > 1

    nodes = Faulty(fails, guard("a"), None, guard("c", state=RECOVERING))
    nodes.floors["a"] = floor = f"{9:016x}"
    nodes.put("c", "old", 5, "collected, or the last copy")
    in_doubt: list[str] = []
    nodes.drive(heal_all(NAMES, "lab", lambda: "fresh", quiet, frozenset("a"), in_doubt.extend))
    assert (in_doubt, nodes.floors) == (["old"], dict.fromkeys(NAMES, floor))


def test_one_server_under_two_names_is_not_repaired() -> None:
    class Aliased(Nodes):
        def answer(self, node: str, step: Step) -> StepReply:
            return super().answer("b" if node == "c" else node, step)

    nodes = Aliased(guard("a"), None, None)
    assert refusal(nodes, heal_all(NAMES, "lab", lambda: "fresh", quiet), "^b, c:.*NODES") is Code.WRONG_NODE


@pytest.mark.parametrize("lost", ["b", "c"], ids=["source", "target"])
def test_a_node_is_not_overwritten_after_a_node_fails(lost: str) -> None:
    class Failing(Nodes):
        def answer(self, node: str, step: Step) -> StepReply:
            self.away = {lost} if self.guards["b"].joined else set()
            return super().answer(node, step)

    nodes = Failing(guard("a"), guard("b"), None)
    with pytest.raises(Stopped, match=r"^c:") as stopped:
        nodes.drive(heal("c", NAMES, "lab", "fresh", quiet, overwrite=True))
    assert stopped.value.code is Code.UNREACHABLE


def test_a_damaged_floor_that_cannot_be_replaced_fails_the_repair() -> None:
    nodes = Nodes(*map(guard, NAMES))
    nodes.floors["b"] = "f" * 16
    states = nodes.drive(inspect_nodes(NAMES))
    nodes.away = {"b"}
    assert refusal(nodes, repair_floors(states, nodes.guards), "^b:.*floor") is Code.UNREACHABLE


# Membership changes


class Shrink(Change):
    """Removes the nodes b and c."""

    fresh = progress = fill_ap = hand_over_ap = moved = None  # a refused change calls none of these

    def __init__(self, without: str = "") -> None:
        super().__init__(Goal("lab", NAMES, frozenset("bc"), frozenset("a"), frozenset(without)))


@pytest.mark.parametrize(
    ("state", "recorded", "without", "code", "cause"),
    [
        (PROMOTED, "a,b,c", "", Code.UNSETTLED, "holdfast region status"),
        (MEMBER, "", "", Code.WRONG_NODE, "holdfast bootstrap"),
        (MEMBER, "a,b,c,d,e", "", Code.WRONG_NODE, "CHANGING_NODES"),
        (MEMBER, "a,b,c", "bc", Code.NO_MAJORITY, "without b, c"),
    ],
)
def test_an_unsafe_membership_change_is_refused(
    state: str, recorded: str, without: str, code: Code, cause: str
) -> None:
    nodes = Nodes(*(replace(guard(n, state=state), nodes=recorded) for n in NAMES))
    assert refusal(nodes, Shrink(without).steps(), cause) is code


def test_a_membership_change_gives_up_if_it_cannot_raise_the_epoch() -> None:
    nodes = Faulty(lambda _, step: isinstance(step, SwapGuard), *(replace(guard(n), nodes="a,b,c") for n in NAMES))
    assert refusal(nodes, Shrink().steps(), "guards") is Code.OVERTAKEN


def test_a_sync_stops_if_its_source_restarts() -> None:
    """A SCAN cursor from before the restart would skip keys."""

    class Restarting(Nodes):
        def answer(self, node: str, step: Step) -> StepReply:
            reply = super().answer(node, step)
            return replace(reply, run_id="restarted") if isinstance(step, Page) and step.cursor != "0" else reply

    nodes = Restarting(*map(guard, NAMES))
    for node, number in itertools.product(NAMES, range(11)):
        nodes.put(node, f"k{number}", 1, "v")
    assert refusal(nodes, sync_voters(nodes.guards, quiet), "^a: restarted") is Code.UNREACHABLE


# Settling after a promotion


def test_a_node_that_was_excluded_from_settling_cannot_settle_later() -> None:
    nodes = Nodes(*(guard(n, state=PROMOTED) for n in NAMES))
    nodes.put("c", "k", 1, "discarded")
    assert set(nodes.drive(settle(NAMES, "lab", quiet, frozenset("c")))) == {"a", "b"}
    assert refusal(nodes, settle(NAMES, "lab", quiet), "^c:") is Code.MUST_EMPTY


def test_a_minority_cannot_settle() -> None:
    nodes = Nodes(*(guard(n, state=PROMOTED) for n in NAMES))
    assert refusal(nodes, settle(NAMES, "lab", quiet, frozenset("bc")), "quorum") is Code.NO_MAJORITY
