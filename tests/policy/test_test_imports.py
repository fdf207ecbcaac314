"""Tests import their helpers by full name, so that any of them can run alone or with all the others."""

import re
from pathlib import Path

from tests.policy.rules import Break, rule_tests

PATH_EDIT = re.compile(
    r"sys\.path(\.(insert|append|extend|remove|pop)\(|(\[.*\])? \+?= )|syspath_prepend\(|addsitedir\("
)
IMPORT = re.compile(r"^ *(?:from [\w.]+ )?import (?:\([^)]*|[^#\n]*)", re.M)
TEST_MODULE = re.compile(r"\b(test_\w+|conftest)\b")
#: Their negative controls quote what is forbidden.
EXEMPT = ("tests/policy/test_library.py", "tests/policy/test_test_imports.py")


def sources(root: Path) -> list[tuple[str, str]]:
    files = (path for folder in ("tests", "app/tests", "molecule") for path in (root / folder).rglob("*.py"))
    return [(str(path.relative_to(root)), path.read_text()) for path in files]


def no_test_edits_the_import_path(root: Path) -> list[str]:
    """Use `pythonpath` in pyproject.toml, or PYTHONPATH for a subprocess."""
    return [name for name, text in sources(root) if name not in EXEMPT and PATH_EDIT.search(text)]


def no_test_module_is_imported(root: Path) -> list[str]:
    """Move what is shared into a helper module."""
    return [
        f"{name}: {line}" for name, text in sources(root) for line in IMPORT.findall(text) if TEST_MODULE.search(line)
    ]


RULES = [no_test_edits_the_import_path, no_test_module_is_imported]
GOOD = {"tests/test_a.py": "from tests.support import ROOT  # as in test_b\nassert sys.path[0] == ROOT\n"}
BREAKS: list[Break] = [
    (no_test_edits_the_import_path, "tests/test_b.py", "", "sys.path.insert(0, 'cli')"),
    (no_test_edits_the_import_path, "app/tests/helper.py", "", "sys.path[:0] = ['cli']"),
    (no_test_edits_the_import_path, "molecule/tests/test_b.py", "", "monkeypatch.syspath_prepend('cli')"),
    (no_test_module_is_imported, "tests/test_b.py", "", "from tests.test_a import ROOT"),
    (no_test_module_is_imported, "app/tests/helper.py", "", "from tests import (\n    test_a,\n)"),
    (no_test_module_is_imported, "molecule/tests/test_b.py", "", "def f():\n    import conftest"),
]

test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests(RULES, GOOD, BREAKS)
