"""The duration and result of every stage and proof group that this checkout has run, one JSON line each."""

import contextlib
import json
from collections.abc import Iterable
from typing import NamedTuple

from holdfast_ops import paths
from holdfast_ops.checkout import git

from .affected import WRITTEN

FILE = paths.LOGS / "results.jsonl"


class Result(NamedTuple):
    stage: str
    commit: str
    started: str
    fingerprint: str = ""
    seconds: float = 0
    result: str = "interrupted"
    watched: str = ""


def current_commit() -> str:
    commit = (git(paths.ROOT, "rev-parse", "--short", "HEAD") or "unknown").strip()
    edits = git(paths.ROOT, "diff", "--name-only", "HEAD", "--", *(f":!{file}" for file in WRITTEN))
    return f"{commit}-dirty" if edits else commit


def record(result: Result) -> None:
    with FILE.open("a", encoding="utf-8") as file:
        print(json.dumps(result._asdict()), file=file)


def latest() -> dict[str, Result]:
    found = {}
    for line in FILE.read_text(errors="replace").splitlines() if FILE.exists() else []:
        with contextlib.suppress(ValueError, TypeError):  # skip a line truncated by a crash; that group runs again
            result = Result(**json.loads(line))
            found[result.stage] = result
    return found


def table(results: Iterable[Result]) -> str:
    """Format the results as a Markdown table, for a pull request or the release notes."""
    rows = [("group", "commit", "started (UTC)", "minutes", "result"), ("---",) * 5]
    rows += [
        (one.stage.removeprefix("proofs "), one.commit, one.started, f"{one.seconds / 60:.1f}", one.result)
        for one in results
    ]
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return "\n".join(f"| {' | '.join(map(str.ljust, row, widths))} |" for row in rows)
