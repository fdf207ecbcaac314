"""Publishes a proof's results in docs/measured.md. Call it after the assertions, so that only a pass is published."""

import os

from holdfast_cli.dev import figures, proofs


def publish(table: str, row: dict[str, str]) -> None:
    """A test that pytest runs directly only prints the row, because it may not have the conditions of its group."""
    print(f"RESULT {table}: {row}")
    if group := os.environ.get(proofs.GROUP_VARIABLE):
        figures.publish(table, row | {"proof": f"`{group}`"})


def publish_change(change: str, seconds: float, requests: int, cp_write_p99_ms: float | None = None) -> None:
    """Publish a change that ran under load."""
    row = {"change": change, "duration": f"{seconds:.0f} s", "requests/s": f"{requests / seconds:.0f}"}
    publish("changes", row | {"CP write p99": "" if cp_write_p99_ms is None else f"{cp_write_p99_ms:.0f} ms"})
