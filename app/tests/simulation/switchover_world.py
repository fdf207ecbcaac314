"""Simulates the workers of a planned switchover racing an operator. Commands to nodes are delayed, reordered and lost.

A node is modelled by its Status alone, in which ``keys`` counts the writes that the node holds.
"""

from __future__ import annotations

import random
from contextlib import suppress
from dataclasses import replace
from functools import partial

from holdfast.nodes.guard import FENCED, MEMBER, Guard
from holdfast.nodes.status import Status
from holdfast.region import switchover
from holdfast.region.serving import RegionRefused, fenced_at, to_fence, to_unfence
from holdfast.region.switchover import CANCELLED, OFFERED, Move, Step, Switchover, Vote, record

EPOCH, END_SEC = 2, 50
CONTROLS = ("unfence does not cancel", "votes can change", "replicas are not awaited", "failover trusts the fence")
DOWN = Status(False, "timeout")


class Impatient(Switchover):
    def _behind(self, new):
        return ""


class World:
    """One seeded switchover.

    At least one worker survives. With ``connected``, no command is lost and no operator acts.
    """

    def __init__(self, seed, control="", connected=False):
        self.random, self.control, self.connected = random.Random(seed), control, connected
        self.names = [f"db_g{n}" for n in range(self.random.choice((3, 3, 4, 5)))]
        self.old = {n: Status(True, guard=Guard(MEMBER, "west", n, 1, 1, n), keys=0) for n in self.names}
        self.new = {n: replace(node, role="replica", link="up") for n, node in self.old.items()}
        # Stall the last replica in some seeds, either permanently or until about when the workers time out.
        self.stalled_until = {self.names[-1]: self.random.choice((0, 0, self.random.uniform(9, 11), END_SEC))}
        self.loss = 0 if connected else self.random.choice((0, 0.05, 0.2))
        self.now, self.late, self.promoted_by, self.problem = 0.0, [], "", ""

    def run(self):
        actors = [self.drive(self.worker(delay)) for delay in (0, 3, self.random.choice((0, 3)))]
        survivor = self.random.choice(actors)
        if not self.connected:
            operator = self.drive(self.random.choice((self.unfence, self.fail_over))())
            actors += [operator] * self.random.choice((1, 3, 6))  # more entries make the operator faster
        while actors and self.now < END_SEC and not self.problem:
            self.now += 0.02
            actor = self.random.choice(actors)
            if next(actor, "done") == "done" or (actor is not survivor and self.random.random() < 0.002):
                actors.remove(actor)
            self.background()
        return self

    def background(self):
        name = self.random.choice(self.names)
        if self.old[name].guard.state == MEMBER:
            self.old[name] = replace(self.old[name], keys=self.old[name].keys + 1)
        if self.now >= self.stalled_until.get(name, 0):
            self.new[name] = replace(self.old[name], role="replica", link="up")
        if self.late and self.random.random() < 0.05:
            self.late.pop(self.random.randrange(len(self.late)))()
        if self.promoted_by and self.voters():
            self.problem = f"both regions serve after a promotion by {self.promoted_by}"

    def voters(self):
        return [name for name, node in self.old.items() if node.guard.state == MEMBER]

    def worker(self, delay):
        kind = Impatient if self.control == "replicas are not awaited" else Switchover
        yield from kind("west", "east", EPOCH, 86400).decide(delay)
        self.promoted_by = self.promoted_by or "a worker"
        if any(self.new[name].keys != self.old[name].keys for name in self.names):
            self.problem = "an acknowledged write is missing"

    def fence(self):
        """Simulate `region fence` at a random time, and return the epoch of the fence."""
        start, epoch = self.random.choice((0, 0, 8)) + self.random.uniform(0, 2), EPOCH + self.random.randrange(2)
        while self.now < start:
            yield Step.WAIT
        for _ in range(2):
            old = yield Step.POLL_OLD
            guards = to_fence(old, "west", epoch)
            yield Move(old, {name: replace(guard, state=FENCED, region_epoch=epoch) for name, guard in guards.items()})
        return epoch

    def unfence(self):
        """Fence, then simulate `region open` or `region unfence --confirm` while the other region is unreachable."""
        epoch = yield from self.fence()
        old, new = (yield Step.POLL_OLD), dict.fromkeys(self.names, DOWN)
        moves = to_unfence(old, new, "west", epoch, confirmed=True)
        if self.control != "unfence does not cancel":
            yield from switchover.cancel(old, new, "west")
        yield Move(old, {name: after for name, (_, after) in moves.items()})

    def fail_over(self):
        epoch = yield from self.fence()
        old = yield Step.POLL_OLD
        trusted = self.control == "failover trusts the fence" or not switchover.revocable(old, epoch)
        if trusted and fenced_at(old, "west", epoch) == self.names:
            self.promoted_by = "the operator"

    def drive(self, steps):
        """Run a procedure, yielding before each command to a node so that other actors can interleave."""
        result = None
        with suppress(StopIteration, RegionRefused):
            while True:
                step, result = steps.send(result), {}
                if step is Step.WAIT:
                    yield
                    result = self.now
                    continue
                for name in self.random.sample(self.names, len(self.names)):
                    yield
                    if self.random.random() < self.loss:
                        self.late.append(partial(self.execute, step, name))
                        result[name] = DOWN
                    else:
                        result[name] = self.execute(step, name)

    def execute(self, step, name):
        """Apply one step to a node, as region_move.lua and region_vote.lua do."""
        node = self.old[name]
        if isinstance(step, Move) and name in step.guards and node.guard == step.seen[name].guard:
            if step.guards[name].state != FENCED:
                same_epoch = step.guards[name].region_epoch == node.guard.region_epoch
                node = replace(node, fenced_from="", fenced_epoch=node.fenced_epoch if same_epoch else None)
            elif node.guard.state != FENCED:
                node = replace(node, fenced_from=node.guard.state, fenced_epoch=node.guard.region_epoch)
            self.old[name] = replace(node, guard=step.guards[name], switchover=step.offer or node.switchover)
        if isinstance(step, Vote):
            first = node.switchover == record(step.epoch, OFFERED) or self.control == "votes can change"
            fenced = (node.guard.state, node.guard.region_epoch) == (FENCED, step.epoch)
            if first and (step.value == CANCELLED or fenced):
                self.old[name] = replace(node, switchover=record(step.epoch, step.value))
        return self.new[name] if step is Step.POLL_NEW else node
