"""No file contains the markers of an unresolved merge conflict."""

import re
from pathlib import Path

from holdfast_cli.dev.lint import project_files

from tests.policy.rules import Break, rule_tests

MARKER = re.compile(rb"^(<{7}|={7}|>{7})( |$)", re.M)


def no_conflict_markers(root: Path) -> list[str]:
    return [str(path.relative_to(root)) for path in project_files(root) if MARKER.search(path.read_bytes())]


GOOD = {
    ".gitignore": ".lab/\napp/.env\n",
    ".lab/log": "=======\n",
    "app/.env": "=======\n",
    "docs/x.md": "Overview\n========\n",
}
BREAKS: list[Break] = [
    (no_conflict_markers, "docs/x.md", "========", marker) for marker in ("<<<<<<< HEAD", "=======", ">>>>>>> main")
]

test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests([no_conflict_markers], GOOD, BREAKS)
