"""Seeded CP histories in which restarted nodes are verified (repair/verify.py), under ConditionalWorld's other faults.

DiskWorld checks the guarantee: a minority of nodes start with old or altered data, and the fallback never begins.
RestartsWorld checks that verification does no harm: disks are intact, but any nodes restart, the fallback begins at any
time, and one instance counts unverified nodes, as earlier releases do.
ReplacedWorld adds lost servers that come back after their replacement, while some processes still have their address.
"""

from __future__ import annotations

import math
from contextlib import nullcontext
from dataclasses import replace
from unittest import mock

from holdfast.cp.damage import is_possible, screened, tag_limit
from holdfast.cp.registers import EMPTY, Verdict
from holdfast.nodes.guard import MEMBER
from holdfast.nodes.trust import Trust
from holdfast.repair import verify
from holdfast.repair.plan import NodeState

from app.tests.simulation.conditional_world import ConditionalWorld
from app.tests.simulation.cp_instance import Instance
from app.tests.simulation.cp_world import REGION, Result
from app.tests.simulation.disk_node import UNVERIFIED, DiskNode
from app.tests.simulation.operator_of_nodes import Operator

DAMAGE = ("reverted", "tail lost", "value flipped", "key flipped", "tag flipped", "floor flipped", "guard flipped")
#: For each negative control: (world, a seed known to expose it, the maximum number of seeds to search).
CONTROLS = {
    "restarted nodes are trusted": ("disk", 0, 200),
    "only polls notice a restart": ("disk", 102, 1000),
    "the highest tag wins": ("disk", 18, 500),
    "only tags are compared": ("disk", 23, 1000),
    "missing keys not copied": ("disk", 2, 2000),
    "own floor kept": ("disk", 12, 500),
    "own promises kept": ("disk", 55, 1000),
    "verified without raising the epoch": ("disk", 122, 3000),
    "join epochs not recorded": ("disk-replaced", 1, 500),
}


class WaryInstance(Instance):
    """Tracks unverified nodes as nodes/pool.py does, and screens replies as cp/storage.py does."""

    fallback_after, earlier_release = math.inf, False

    def _start(self) -> None:
        self.trust = None
        super()._start()

    def ask(self, node, request, answer) -> None:
        sent = self.events.now
        if self.earlier_release and hasattr(request, "guard"):
            request = replace(request, guard=replace(request.guard, must_be_verified=False))

        def observed(reply) -> None:
            if not self.earlier_release and (reply == UNVERIFIED or isinstance(reply, NodeState)):
                self._observe(node, reply == UNVERIFIED or reply.unverified, sent)
            answer(screened(reply, tag_limit(1)))

        super().ask(node, request, observed)

    def _observe(self, node: str, unverified: bool, sent: float) -> None:
        self.trust = self.trust or Trust(self.fallback_after)
        self.trust.observe(node, unverified, sent, self.events.now)
        self.book.distrust(self.trust.distrusted(self.names, self.available(), self.events.now), self.trust.fallback)

    def available(self) -> list[str]:
        return [n for n in self.names if self.nodes[n].up and (self.name, n) not in self.network.cut]


class Verifier(Operator):
    """A replicator's verification thread. With ``accepts``, it falls back whenever it sees no verified quorum."""

    accepts = False

    def not_voting(self) -> list[str]:
        epochs = {n: node.guard.membership_epoch for n, node in self.nodes.items() if node.guard}
        top = max(epochs.values())
        return [n for n, node in self.nodes.items() if not node.up or node.unverified or epochs.get(n, 0) < top]

    def _procedure(self):
        members = yield from verify.inspect_members(self.names, self.region)
        if (yield from verify.restore_quorum(members, self.accepts)):
            self.events.count("accepted")
        for target in members.unverified if members.can_verify else ():
            self._fresh += 1
            yield from verify.verify(target, members, f"{self.name}-{self._fresh}", self._progress)
            self.events.count("verified")


class Repairer(Operator):
    """Repairs only nodes that are not members, as playbooks do."""

    overwrites = True

    def _has_work(self) -> bool:
        return not all(map(is_member, self.nodes.values()))


def is_member(node: DiskNode) -> bool:
    return node.guard is not None and node.guard.state == MEMBER


def _without_raise(_target, members):
    yield from ()
    return members.verified, members.states


class DiskWorld(ConditionalWorld):
    node_type, instance_type = DiskNode, WaryInstance

    def __init__(self, seed: int, controls: frozenset[str] = frozenset(), trace: bool = False) -> None:
        super().__init__(seed, controls, trace)
        self.network.loss /= 4  # or few verifications would finish before the faults end
        self.operator.retire()
        self.verifiers = [Verifier(REGION, self.nodes, self.events, self.network, controls) for _ in range(2)]
        self.operator, self.verifiers[1].name = self.verifiers[0], "repair-2"
        self.snapshots = {name: [(node.kept(), node.guard)] for name, node in self.nodes.items()}
        #: Node -> key -> the highest tag of the completed operations that counted its reply.
        self.acknowledged: dict[str, dict[str, str]] = {name: {} for name in self.names}

    def run(self) -> Result:
        broken = "verified without raising the epoch" in self.controls
        with mock.patch.object(verify, "_raise_others", _without_raise) if broken else nullcontext():
            return super().run()

    def _keep_disk(self) -> None:
        for name, node in self.nodes.items():
            self.snapshots[name].append((node.kept(), node.guard))
        if not self.over:
            self.events.at(self.random.uniform(15, 50), self._keep_disk)

    def _crash(self) -> DiskNode | None:
        """Restart a node, if a quorum of the others is verified."""
        node = self.nodes[self.random.choice(self.names)]
        others = [other for other in self.nodes.values() if other is not node and other.up and not other.unverified]
        if not node.up or len(others) <= len(self.names) // 2:
            return None
        self.events.fault("crash", node.name)
        node.crash()
        self.events.at(self.random.uniform(1, 15), node.start)
        return node

    def _lose_disk(self) -> None:
        if node := self._crash():
            for damage in self.random.sample(DAMAGE, 2):
                before = node.kept(), node.guard
                self._damage(node, damage, self.random.choice(self.keys))
                if (node.kept(), node.guard) != before:
                    self.events.fault(damage, node.name)

    def _damage(self, node: DiskNode, damage: str, key: str) -> None:
        held, rnd = node.registers.get(key, EMPTY), self.random
        match damage:
            case "reverted":
                node.restore(*rnd.choice(self.snapshots[node.name]))
            case "tail lost":
                node.restore(*self.snapshots[node.name][-1])
            case "value flipped" if held.value:
                node.registers[key] = replace(held, value=f"{held.value}?")
            case "key flipped" if held.tag:
                node.registers[rnd.choice(self.keys)] = node.registers.pop(key)
            case "tag flipped" if node.promises.get(key) and rnd.random() < 0.5:
                node.promises[key] = self._flipped(node.promises[key])
            case "tag flipped" if held.tag:
                node.registers[key] = replace(held, tag=self._flipped(held.tag))
            case "floor flipped" if node.collection[0]:
                node.collection = (self._flipped(node.collection[0]), *node.collection[1:])
            case "guard flipped":
                field = rnd.choice(("region_epoch", "membership_epoch"))
                node.guard = replace(node.guard, **{field: getattr(node.guard, field) ^ 2})

    def _flipped(self, tag: str) -> str:
        at = self.random.choice((3, 7, 20, 23))  # in the epoch or the counter
        return f"{tag[:at]}{int(tag[at], 16) ^ 1:x}{tag[at + 1 :]}"

    def _answered(self, request, expects) -> None:
        """Also check the nodes' invariants, because few of their violations ever reach a client."""
        super()._answered(request, expects)
        decision = request.decision
        for name in decision.acks if decision.verdict is Verdict.SUCCESS else ():
            tags = self.acknowledged[name]
            tags[request.key] = max(decision.register.tag, tags.get(request.key, ""))
        for node in self.nodes.values():
            if node.up and is_member(node) and not node.unverified and (flaw := self._flaw(node)):
                self.result.problem = self.result.problem or f"{node.name} votes {flaw} at {self.events.now:.2f}"

    def _flaw(self, node: DiskNode) -> str:
        floor, collected = node.collection[0], dict(sorted(self.events.dropped))
        tags = (floor, *node.promises.values(), *(held.tag for held in node.registers.values()))
        if not all(is_possible(tag, 1) for tag in tags):
            return "with an impossible tag"
        if any("?" in (held.value or "") for held in node.registers.values()):
            return "with an altered value"
        if floor < max(collected.values(), default=""):
            return "with a floor below a collected tag"
        for key, tag in self.acknowledged[node.name].items():
            if max(node.registers.get(key, EMPTY).tag, collected.get(key, "")) < tag:
                return f"without a version of {key} that it acknowledged"
        return ""


class RestartsWorld(DiskWorld):
    def __init__(self, seed: int, controls: frozenset[str] = frozenset(), trace: bool = False) -> None:
        super().__init__(seed, controls, trace)
        self.instances[0].fallback_after, self.instances[1].earlier_release = self.random.choice((0, 20)), True
        for verifier in self.verifiers:
            verifier.accepts = True

    _crash = _lose_disk = ConditionalWorld._crash

    def _check(self) -> str | None:
        if any(node.reported for node in self.nodes.values()):
            self.events.count("false alarm")
        return super()._check()


class ReplacedWorld(RestartsWorld):
    def __init__(self, seed: int, controls: frozenset[str] = frozenset(), trace: bool = False) -> None:
        super().__init__(seed, controls, trace)
        self.repairer = Repairer(REGION, self.nodes, self.events, self.network, controls)
        self.repairer.name = "repair-3"
        self.instances[1].earlier_release, self.instances[1].fallback_after = False, self.random.choice((0, 20))
        #: The processes of a zone that learns no new address until the faults end.
        self.outdated = (self.instances[1], self.verifiers[1])
        for process in self.outdated:
            process.nodes = dict(self.nodes)

    def _lose_disk(self) -> None:
        """Replace a server, which either restarts or never stops."""
        if not all(map(is_member, self.nodes.values())):
            self.repairer.kill()
            return
        old = self.nodes[self.random.choice(self.names)]
        self.events.fault("replaced", old.name)
        new = self.nodes[old.name] = DiskNode(old.name, None, self.events, self.controls)
        new._boot = old._boot + 1000  # for distinct run IDs
        if old.up and self.random.random() < 0.5:
            old.crash()
            self.events.at(self.random.uniform(3, 120), old.start)

    def _settle(self) -> None:
        if self.instances[1].book.replaced():
            self.events.count("old server recognized")
        for process in self.outdated:
            process.nodes = self.nodes
        self.instances[1].restart()
        super()._settle()
        self.events.run(self.events.now + 200)

    def _unfinished(self) -> str | None:
        waiting = self.repairer.not_voting()
        return f"not repaired in the end: {waiting}" if waiting else super()._unfinished()


WORLDS = {"disk": DiskWorld, "disk-restarts": RestartsWorld, "disk-replaced": ReplacedWorld}


def run(world: str, seed: int, controls: frozenset[str]) -> Result:
    return WORLDS[world](seed, controls).run()
