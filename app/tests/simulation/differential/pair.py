"""Sends one seeded sequence of commands to a simulated node and to Redis, and compares them after every command."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from random import Random
from typing import Any

from app.tests.simulation.differential.server import Dump, Server

KEYS = ("x", "y", "z")


class Mismatch(AssertionError):
    """The model and the scripts disagree."""


class Pair(ABC):
    """A model and a Redis that start in the same state. ``control`` is one of the model's negative controls.

    Arguments are drawn from small ranges and from the model's state, so that ties and near misses are common.
    """

    length = 200

    def __init__(self, server: Server, seed: int, control: str = "") -> None:
        self.server, self.seed, self.control, self.random = server, seed, control, Random(seed)
        self._log: list[tuple[int, tuple[Any, ...]]] = []

    @abstractmethod
    def start(self) -> None:
        """Create the model, and bring the empty Redis into the same state."""

    @abstractmethod
    def commands(self) -> dict[Callable[[], None], float]:
        """The possible next commands and their weights. Each logs itself, runs on both sides and compares replies."""

    @abstractmethod
    def states(self, dump: Dump) -> dict[str, tuple[Any, Any]]:
        """Each part of the state, as the model has it and as Redis has it."""

    def reset(self) -> None:
        self.server.client.flushall()
        self.server.now_ms, self.server.run_id = 1_000_000, "0"
        self.start()

    def run(self) -> set[tuple[str, str]]:
        """Return each (script, outcome) reached: a refusal's status word, or else "changed" or "unchanged"."""
        self.reset()
        reached, before = set(), self.server.dump()
        try:
            for _ in range(self.length):
                self.server.calls.clear()
                weights = self.commands()
                self.random.choices(list(weights), list(weights.values()))[0]()
                after = self.server.dump()
                for part, (model, real) in self.states(after.copy()).items():
                    self.compare(model, real, part)
                effect, before = "unchanged" if after == before else "changed", after
                reached |= {(name, effect if status == "OK" else status) for name, status in self.server.calls}
        except Exception as error:
            lines = [f"  at {now_ms} ms: {' '.join(map(repr, command))}" for now_ms, command in self._log]
            error.add_note("\n".join([f"{type(self).__name__}, seed {self.seed}, after these commands:", *lines]))
            raise
        return reached

    def log(self, *command: Any) -> None:
        self._log.append((self.server.now_ms, command))

    def compare(self, model: Any, real: Any, what: str = "reply") -> None:
        if model != real:
            raise Mismatch(f"different {what}\n  model: {model!r}\n  Redis: {real!r}")

    def pick(self, *options: Any) -> Any:
        return self.random.choice(options)

    def mostly(self, usual: Any, *rare: Any) -> Any:
        return usual if self.random.random() < 0.85 else self.pick(*rare)

    def some(self, options: Sequence[Any] = KEYS, least: int = 1) -> tuple[Any, ...]:
        return tuple(self.random.sample(options, self.random.randint(least, len(options))))
