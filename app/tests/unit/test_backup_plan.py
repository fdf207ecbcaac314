"""The restore planner, tested against a seeded model of a node's writes, rewrites and backups.

The model knows which writes each file holds. A plan is correct if its files hold every write before the target time and
none after it. A refusal is correct if that history really is missing.
"""

import random
from dataclasses import replace

import pytest

from holdfast import moments
from holdfast.backup import plan as backup_plan
from holdfast.backup import prune
from holdfast.backup.errors import Refused
from holdfast.backup.sets import Base, Piece, Set

START = 1_777_630_000
WRITE, MARK = 10, 4


class Node:
    """A model of a node and its backups, in which writes are numbered.

    ``ran`` holds the time of each write. ``content`` maps each incremental AOF file to [(end offset, write number)].
    """

    def __init__(self, rng: random.Random, watched: float) -> None:
        self.rng, self.watched, self.now = rng, watched, START + 0.5
        self.ran: list[float] = []
        self.base: str | None = None
        self.base_writes: dict[str, int] = {}
        self.made: dict[str, int] = {}
        self.content: dict[str, list[tuple[int, int]]] = {}
        self.marks: dict[str, list[tuple[int, int]]] = {}
        self.size: dict[str, int] = {}
        self.last_mark, self.count, self.rewriting = 0, 0, 0
        self.listed: list[str] = []
        self._open()
        # The remaining attributes model the backup store.
        self.held: set[str] = set()
        self.line, self.lines = "", 0
        self.seen: list[tuple[str, str | None, tuple[str, ...]]] = []
        self.sets: list[Set] = []
        self.copied: dict[tuple[str, str], int] = {}
        self.closed: set[tuple[str, str]] = set()
        self.kept: set[tuple[str, str]] = set()
        self.look()

    def _open(self) -> None:
        self.count += 1
        name = f"a.{self.count}.incr.aof"
        self.listed.append(name)
        self.content[name], self.marks[name], self.size[name] = [], [], 0

    def write(self) -> None:
        name, second = self.listed[-1], int(self.now)
        if second > self.last_mark:
            self.marks[name].append((second, self.size[name]))
            self.size[name] += MARK
            self.last_mark = second
        self.size[name] += WRITE
        self.content[name].append((self.size[name], len(self.ran)))
        self.ran.append(self.now)

    def begin_rewrite(self) -> None:
        if not self.rewriting:
            self._open()
            self.rewriting = self.count
            self.fork = (len(self.ran), int(self.now + self.rng.random() * 0.3))
            self.maybe_look()

    def end_rewrite(self) -> None:
        if self.rewriting:
            if self.rng.random() < 0.8:
                self.base = f"a.{self.rewriting}.base.rdb"
                self.base_writes[self.base], self.made[self.base] = self.fork
                self.listed = [n for n in self.listed if int(n.split(".")[1]) >= self.rewriting]
            self.rewriting = 0
            self.maybe_look()

    def maybe_look(self) -> None:
        if self.rng.random() < self.watched:
            self.look()

    def look(self) -> None:
        """Record the node's current AOF files, as AofLinks.take does by hard-linking them."""
        files = {*self.listed, *([self.base] if self.base else [])}
        if not files & self.held:
            self.lines += 1
            self.line = f"{moments.stamp(self.now)}-{self.lines:06x}"
            self.held = set()
        self.held |= files
        self.kept |= {(self.line, f) for f in files}
        entry = (self.line, self.base, tuple(self.listed))
        if not self.seen or self.seen[-1] != entry:
            self.seen.append(entry)

    def collect(self) -> None:
        self.look()
        bases, pieces, closed = [], [], []
        known = {b.path for s in self.sets for b in s.bases}
        for line, name in sorted(self.kept):
            if ".base." in name:
                base = Base(line, name, 100, "", self.made[name])
                bases += [base] if base.path not in known else []
                continue
            start, end = self.copied.get((line, name), 0), self.size[name]
            if end > start:
                marks = tuple(m for m in self.marks[name] if start <= m[1] < end)
                pieces.append(Piece(line, name, start, end, "", marks))
                self.copied[line, name] = end
            if (line != self.line or name != self.listed[-1]) and (line, name) not in self.closed:
                closed.append((line, name, end))
                self.closed.add((line, name))
        listing = (self.line, self.base, tuple(self.listed))
        backup = Set(
            self.now, "n", listing, self.size[self.listed[-1]], tuple(self.seen), *map(tuple, (bases, pieces, closed))
        )
        self.sets.append(backup)
        self.held = {*self.listed, *([self.base] if self.base else [])}
        self.kept = {(self.line, f) for f in self.held}
        self.seen = self.seen[-1:]

    def holds(self, plan: backup_plan.Plan) -> set[int]:
        found = set(range(self.base_writes[plan.base.name])) if plan.base else set()
        for part in plan.parts:
            found |= {w for end, w in self.content[part.incr] if end <= part.take}
        return found


def simulate(seed: int, watched: float = 1.0, steps: int = 300) -> Node:
    rng = random.Random(seed)
    node = Node(rng, watched)
    for _ in range(steps):
        node.now += rng.choice([0.001, 0.05, 0.2, 1.1, 4.0])
        rng.choices([node.write, node.begin_rewrite, node.end_rewrite, node.collect], [12, 2, 2, 1])[0]()
    node.now += 1.5
    node.collect()
    return node


def plan_error(node: Node, to: int, strict: bool = False) -> str:
    """Return what is wrong with the plan for ``to``, or ''. Raises Refused if there is no plan.

    A base created in the second ``to`` may hold writes from that second. That is allowed unless ``strict``.
    """
    plan = backup_plan.choose(node.sets, to)
    held = node.holds(plan)
    missing = [w for w, ran in enumerate(node.ran) if ran < to and w not in held]
    early = [w for w in held if node.ran[w] >= to + (not strict and plan.base is not None and plan.base.made == to)]
    return f"missing {missing}, too young {early}" if missing or early else ""


@pytest.mark.parametrize("seed", range(25))
def test_with_a_watcher_every_second_is_restorable(seed):
    node = simulate(seed)
    for to in range(START + 1, int(node.now) + 1):
        assert plan_error(node, to, strict=True) == "", f"seed {seed}, {to}"
    assert len(backup_plan.spans(node.sets)) == 1


def test_without_a_watcher_a_restore_is_correct_or_refused():
    correct = refused = 0
    for seed in range(24):
        node = simulate(seed, watched=0.3)
        for to in range(START + 1, int(node.now) + 1):
            try:
                assert plan_error(node, to) == "", f"seed {seed}, {to}"
                correct += 1
            except Refused as error:
                assert "Z to " in error.fix  # noqa: PT017 - both outcomes are fine, and both must occur
                refused += 1
    assert min(correct, refused) > 200


@pytest.mark.parametrize("field", ["pieces", "bases", "closed", "seen"])
def test_a_set_with_missing_entries_never_gives_a_wrong_restore(field):

    differ = 0
    for seed in range(6):
        node = simulate(seed, steps=80)
        for number, backup in enumerate(node.sets):
            rest = getattr(backup, field)[1:]
            if rest == getattr(backup, field):
                continue
            node.sets[number] = replace(backup, **{field: rest})
            for to in range(START + 1, int(node.now) + 1):
                try:
                    assert plan_error(node, to) == ""
                except Refused:
                    differ += 1
            node.sets[number] = backup
    assert differ or field in ("bases", "seen")  # an older base file or the next manifest can replace the entry


def test_negative_control_the_model_detects_an_aof_cut_at_the_wrong_offset(monkeypatch):
    """Shift every AOF timestamp by one second, which must produce wrong plans."""
    node = simulate(3)
    for number, backup in enumerate(node.sets):
        later = tuple(replace(p, marks=tuple((s + 1, o) for s, o in p.marks)) for p in backup.pieces)
        node.sets[number] = replace(backup, pieces=later)
    assert any(plan_error(node, to) for to in range(START + 1, int(node.now) - 1))


def test_a_damaged_base_is_replaced_by_an_older_one():
    node = simulate(5)
    to = int(node.now) - 2
    plan = backup_plan.choose(node.sets, to)
    assert plan.base is not None
    other = backup_plan.choose(node.sets, to, frozenset({plan.base.path}))
    assert other.base != plan.base
    assert node.holds(other) == node.holds(plan)


def test_planning_loads_all_timestamps_only_for_the_aof_piece_that_it_truncates():
    looked: list[Piece] = []
    lost = 0
    for seed in range(6):
        node = simulate(seed)
        whole = {p.path: p.marks for s in node.sets for p in s.pieces}
        brief = [
            replace(s, pieces=tuple(replace(p, marks=(max(p.marks),) if p.marks else ()) for p in s.pieces))
            for s in node.sets
        ]

        def marks(piece: Piece, whole: dict = whole) -> tuple:
            looked.append(piece)
            return whole[piece.path]

        for asked, to in enumerate(range(START + 1, int(node.now) + 1), 1):
            plan, other = backup_plan.choose(node.sets, to), backup_plan.choose(brief, to, marks=marks)
            assert plan.as_json() == other.as_json()
            assert len(looked) <= asked
            lost += plan.as_json() != backup_plan.choose(brief, to).as_json()
        looked.clear()
    assert lost  # negative control: using only each piece's latest timestamp gives wrong plans


def test_restoring_newest_includes_every_write():
    node = simulate(6)
    plan = backup_plan.choose(node.sets, None)
    assert plan.newest
    assert node.holds(plan) == set(range(len(node.ran)))


def test_a_refusal_lists_the_restorable_ranges():
    node = simulate(7)
    for to, where in ((START - 5, "before the first"), (int(node.now) + 5, "after the last")):
        with pytest.raises(Refused, match=where) as refusal:
            backup_plan.choose(node.sets, to)
        assert backup_plan.windows(node.sets) in refusal.value.fix


def test_an_ambiguous_target_time_is_refused():

    node = simulate(8)
    to = int(node.now) - 2
    node.sets[-1] = replace(node.sets[-1], doubt=(to - 1, to + 1))
    with pytest.raises(Refused, match="ambiguous"):
        backup_plan.choose(node.sets, to)
    backup_plan.choose(node.sets, to - 1)


@pytest.mark.parametrize("seed", range(20))
def test_pruning_keeps_every_restore_point_in_the_retention_period(seed):
    node = simulate(seed)
    limit = START + (node.now - START) * 0.6
    before = {to: node.holds(backup_plan.choose(node.sets, to)) for to in range(int(limit) + 1, int(node.now) + 1)}
    count = sum(len(s.pieces) for s in node.sets)
    node.sets = prune.retained(node.sets, limit)
    assert sum(len(s.pieces) for s in node.sets) <= count
    for to, held in before.items():
        assert node.holds(backup_plan.choose(node.sets, to)) == held


@pytest.mark.parametrize("watched", [1.0, 0.3])
@pytest.mark.parametrize("after", [-5, -0.001, 0.001, 1, 86_400])
def test_the_newest_backup_survives_any_retention_cutoff(watched, after):
    for seed in range(20):
        node = simulate(seed, watched)
        staying = prune.retained(node.sets, node.now + after)
        assert node.holds(backup_plan.choose(staying, None)) == set(range(len(node.ran))), seed
        assert len(staying) < len(node.sets), seed


def test_pruning_keeps_the_last_complete_backup_if_the_newest_is_incomplete():
    complete = _line(START, START, ((START + 1, 0),), START + 20)
    incomplete = replace(_line(START + 30, START + 30, ((START + 35, 0),), START + 40), bases=())
    staying = prune.retained([complete, incomplete], START + 1000)
    assert backup_plan.choose(staying, START + 20).base == complete.bases[0]


def test_pruning_keeps_the_set_that_records_the_end_of_a_needed_file():
    """The second backup set has no data. It only records that a rewrite, still unfinished, closed an AOF file."""
    node = Node(random.Random(1), 1.0)
    node.write()
    node.collect()
    node.now += 10
    node.begin_rewrite()
    node.collect()
    assert [bool(s.pieces) for s in node.sets] == [True, False]
    limit = node.now + 10
    node.now += 20
    node.write()
    node.collect()
    node.sets = prune.retained(node.sets, limit)
    assert node.holds(backup_plan.choose(node.sets, int(node.now))) == {0}
    assert node.holds(backup_plan.choose(node.sets, None)) == {0, 1}


def _line(begins: float, base_created: int, marks: tuple[tuple[int, int], ...], moment: float) -> Set:
    line = f"{moments.stamp(begins)}-abcdef"
    piece = Piece(line, "i", 0, 1000, "", marks)
    return Set(moment, "n", (line, "b", ("i",)), 1000, (), (Base(line, "b", 1, "", base_created),), (piece,), ())


def test_after_an_in_place_restore_each_time_maps_to_one_timeline():
    """The newer timeline inherits old AOF timestamps from the restored data, but must not be used for those times."""
    older = _line(START, START, ((START + 1, 0), (START + 10, 500)), START + 20)
    younger = _line(START + 30, START, ((START + 1, 0), (START + 5, 400), (START + 35, 600)), START + 40)
    sets = [older, younger]
    assert backup_plan.choose(sets, START + 5).line == older.listing[0]
    assert backup_plan.choose(sets, START + 15).parts[0].take == 1000
    assert backup_plan.choose(sets, START + 32).line == younger.listing[0]
    with pytest.raises(Refused):
        backup_plan.choose(sets, START + 25)


def test_a_future_aof_timestamp_does_not_extend_a_timeline_that_has_ended():
    older = _line(START, START, ((START + 1, 0), (START + 500, 500)), START + 20)
    younger = _line(START + 30, START, ((START + 35, 600),), START + 40)
    with pytest.raises(Refused):
        backup_plan.choose([older, younger], START + 100)


def test_pruning_keeps_a_set_whose_ambiguous_range_extends_into_the_retention_period():
    node = simulate(9)
    first = node.sets[0]
    limit = node.now - 3
    assert first not in prune.retained(node.sets, limit)
    node.sets[0] = replace(first, doubt=(first.moment, limit + 1))
    assert node.sets[0] in prune.retained(node.sets, limit)


def test_pruning_deletes_old_sets():
    nodes = [simulate(seed) for seed in range(20)]
    assert sum(len(n.sets) - len(prune.retained(n.sets, n.now - 5)) for n in nodes) > 100
