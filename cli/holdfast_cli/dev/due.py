"""Which proof groups are due: those that have not passed since a file that they watch last changed.

The passes are committed, so they count in every clone. They are tied to content and not to a commit, so they survive a
rebase.
"""

import json
from typing import Any

from holdfast_ops import paths
from holdfast_ops.errors import Problem
from holdfast_ops.files import write_atomically

from . import affected, results
from .proofs import GROUPS

FILE = paths.ROOT / affected.PASSES


def passes() -> dict[str, Any]:
    try:
        return dict(json.loads(FILE.read_text()))
    except FileNotFoundError:
        return {}
    except (ValueError, TypeError) as error:
        fix = "resolve its merge conflict, or delete it, which makes every group due"
        raise Problem(f"cannot read {FILE}: {error}", fix, code=2) from None


def groups() -> list[str]:
    passed = passes()
    return [group for group in GROUPS if passed.get(group, {}).get("watched") != affected.watched(group)]


def record(group: str, result: results.Result) -> None:
    """Keep only the group's last result. After a failure it is due, and an interrupted run changes nothing.

    Nor does a run with uncommitted changes, because several groups install the last commit.
    """
    if result.result == "interrupted" or not result.watched or result.commit.endswith("-dirty"):
        return
    kept = {name: entry for name, entry in passes().items() if name != group}
    if result.result == "passed":
        minutes = round(result.seconds / 60)
        kept[group] = {
            "commit": result.commit,
            "started": result.started,
            "minutes": minutes,
            "watched": result.watched,
        }
    write_atomically(FILE, f"{json.dumps(kept, indent=2, sort_keys=True)}\n".encode(), 0o644)
