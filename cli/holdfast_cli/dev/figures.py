"""The results that proofs and benchmarks publish, and the tables of docs/measured.md that are generated from them.

Only the current result of each row is kept. After a merge or an edit of the results, regenerate the tables:

    PYTHONPATH=cli python -m holdfast_cli.dev.figures
"""

import json
import os
import re
import time
from pathlib import Path
from typing import TypedDict

from holdfast_ops import paths
from holdfast_ops.errors import Problem
from holdfast_ops.files import write_atomically

from . import results
from .affected import FIGURES, FIGURES_PAGE

#: A generated table on the page: a comment with its name, then its lines, if it has any yet.
TABLE = re.compile(r"(?m)^<!-- generated table: (\w+) -->\n(?:\n(?:\|.*\n)+)?")


class Row(TypedDict):
    cells: dict[str, str]  # by column, in order. The first cell identifies the row
    commit: str
    date: str
    cores: int
    cpu_speed: int


def cpu_speed() -> int:
    """Millions of iterations of an empty Python loop per second of CPU time."""
    started = time.process_time()
    for _ in range(20_000_000):
        pass
    return round(20 / (time.process_time() - started))


def load(root: Path) -> dict[str, list[Row]]:
    try:
        return dict(json.loads((root / FIGURES).read_text()))
    except ValueError as error:
        raise Problem(f"cannot read {FIGURES}: {error}", "resolve its merge conflict", code=2) from None


def publish(table: str, *rows: dict[str, str], commit: str = "", root: Path = paths.ROOT) -> None:
    """Store the rows with the conditions of this run, in place of those with the same first cell."""
    tables = load(root)
    kept = {_name(row["cells"]): row for row in tables.get(table, [])}
    commit, date, speed = commit or results.current_commit(), time.strftime("%F", time.gmtime()), cpu_speed()
    for cells in rows:
        kept[_name(cells)] = Row(
            cells=cells, commit=commit, date=date, cores=len(os.sched_getaffinity(0)), cpu_speed=speed
        )
    tables[table] = list(kept.values())
    text = generate((root / FIGURES_PAGE).read_text(), tables)
    write_atomically(root / FIGURES, f"{json.dumps(tables, indent=2)}\n".encode(), 0o644)
    write_atomically(root / FIGURES_PAGE, text.encode(), 0o644)


def generate(page: str, tables: dict[str, list[Row]]) -> str:
    if missing := sorted(tables.keys() - TABLE.findall(page)):
        fix = f"add the line <!-- generated table: {missing[0]} --> where it belongs"
        raise Problem(f"{FIGURES_PAGE} has no place for the table {missing[0]}", fix, code=2)
    return TABLE.sub(lambda found: f"<!-- generated table: {found[1]} -->\n{_markdown(tables.get(found[1], []))}", page)


def _name(cells: dict[str, str]) -> str:
    return next(iter(cells.values()))


def _markdown(rows: list[Row]) -> str:
    if not rows:
        return ""
    columns = list(dict.fromkeys(column for row in rows for column in row["cells"]))
    lines = [[*columns, "CPU"], ["---", *["---:"] * len(columns)]]
    for row in rows:
        lines.append([*(row["cells"].get(column, "") for column in columns), f"{row['cores']} x {row['cpu_speed']}"])
    return "\n" + "".join(f"| {' | '.join(line)} |\n" for line in lines)


if __name__ == "__main__":
    file = paths.ROOT / FIGURES_PAGE
    file.write_text(generate(file.read_text(), load(paths.ROOT)))
