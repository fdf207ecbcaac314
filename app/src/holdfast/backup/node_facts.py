"""Reads a running node's metadata in one pipeline: first its clock, then details for operators and `verify`."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .. import __version__
from ..nodes import scripts
from ..nodes.command import Answer, Failed
from ..nodes.links import Links
from ..settings import NodeSettings
from . import aof_files
from .errors import Code, Refused

#: The `redis_node` role writes the node's name into this file.
OWNER_FILE = ".node-id"
#: Redis appends to this file from the end of a full resync until the following AOF rewrite finishes. Until then, no
#: base file holds the resynced data.
RESYNC_INCR = "temp-appendonly.aof.incr"
GUARD_FIELDS = ("state", "region", "node", "region_epoch", "membership_epoch", "incarnation")
_FACT_COMMANDS: tuple[tuple[Any, ...], ...] = (
    ("TIME",),
    ("INFO", "server", "persistence", "replication"),
    ("DBSIZE",),
    ("HMGET", scripts.GUARD, *GUARD_FIELDS),
    ("GET", scripts.HEARTBEAT),
)


@dataclass(frozen=True, slots=True)
class NodeFacts:
    """A node's metadata. ``moment`` is its clock in seconds.

    Every earlier command is already in its files: with ``appendfsync always``, Redis writes before it replies.
    """

    moment: float
    facts: dict[str, Any]

    def check_identity(self, node: str, data: Path) -> None:
        """Raise Refused if ``data`` or the replies belong to another node. A replica has its primary's guard."""
        owner_file = data / OWNER_FILE
        owner = owner_file.read_text(encoding="utf-8", errors="replace").strip() if owner_file.exists() else node
        if owner != node:
            raise Refused(f"{data} belongs to {owner}, not to {node}", "give this node's own data directory (--data)")
        reported = self.facts.get("guard", {}).get("node", node)
        if reported != node and self.facts.get("role") == "master":
            raise Refused(
                f"the server listed as {node} identifies itself as {reported}", "correct its address in NODES"
            )

    def check_aof_complete(self, data: Path) -> None:
        """Raise Refused if the AOF predates a full resync, and so lacks the node's current data."""
        if self.facts.get("rewriting") and (data / aof_files.DIRECTORY / RESYNC_INCR).exists():
            raise Refused(
                "the node has resynced, and its append-only file does not contain the new data yet",
                "wait for the rewrite to finish (aof_rewrite_in_progress:0) and collect again",
            )


class NodeClient:
    """A connection to one node for the duration of a backup command."""

    def __init__(self, settings: NodeSettings, node: str) -> None:
        self.node, self._timeout = node, max(5.0, settings.network_timeout_sec)
        self._link = Links({node: settings.nodes[node]}, settings.redis, settings.network_timeout_sec)

    def __enter__(self) -> NodeClient:
        self._link.start()
        return self

    def __exit__(self, *_exception: object) -> None:
        self._link.stop()

    def ask(self, commands: tuple[tuple[Any, ...], ...]) -> list[Any]:
        """Send the commands and return their replies in order. Raises Refused if any fails."""
        outcomes = self._link.plain([(self.node, command) for command in commands], self._timeout).wait()
        for outcome in outcomes:
            if isinstance(outcome, Failed):
                raise Refused(
                    f"{self.node} is unreachable ({outcome.reason})",
                    "start it, and use the same settings (NODES, REDIS_...) as the service",
                    Code.NO_ANSWER,
                )
        return [outcome.value for outcome in outcomes if isinstance(outcome, Answer)]

    def facts(self) -> NodeFacts:
        clock, info, size, guard, beat = self.ask(_FACT_COMMANDS)
        fields = dict(ln.split(":", 1) for ln in info.decode("utf-8", "replace").splitlines() if ":" in ln)
        if fields.get("aof_enabled") != "1" or fields.get("loading") == "1":
            raise Refused(
                f"{self.node} runs without an append-only file, or is still loading it", "set appendonly yes, or wait"
            )
        return NodeFacts(
            int(clock[0]) + int(clock[1]) / 1e6,
            {
                "holdfast": __version__,
                "redis": fields.get("redis_version", ""),
                "run_id": fields.get("run_id", ""),
                "role": fields.get("role", ""),
                "master_link": fields.get("master_link_status"),
                "rewriting": "1" in (fields.get("aof_rewrite_in_progress"), fields.get("aof_rewrite_scheduled")),
                "keys": int(size),
                "guard": {n: v.decode("utf-8", "replace") for n, v in zip(GUARD_FIELDS, guard, strict=True) if v},
                "sentinel": beat.decode("ascii", "replace") if beat else None,
            },
        )
