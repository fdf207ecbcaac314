"""The benchmarks' result tables: printed as Markdown, and with --publish also stored in docs/measured.md."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

import harness  # noqa: F401  makes holdfast_cli importable
from holdfast_cli.dev import figures

PUBLISH_HELP = "store the results in docs/measured.md"


class Table(NamedTuple):
    head: Sequence[str]
    rows: Sequence[Sequence[str]]
    #: The name of its generated table in docs/measured.md, if it has one.
    published_as: str = ""


def show(tables: Iterable[Table], publish: bool, rounds: int, seconds: float) -> None:
    for table in tables:
        print()
        for row in (table.head, ["---"] * len(table.head), *table.rows):
            print(f"| {' | '.join(row)} |")
        if publish and table.published_as:
            conditions = {"rounds": f"{rounds} x {seconds:g} s"}
            cells = (dict(zip(table.head, row, strict=True)) | conditions for row in table.rows)
            figures.publish(table.published_as, *cells)
