"""Helpers for policy tests. A rule is a function that takes a source tree and returns its violations, one line each.

Every rule has a negative control: a small valid tree (`GOOD`) with one deliberate defect, which the rule must report.
"""

import re
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.support import ROOT

SECRET = re.compile(r"password|secret|passphrase|token")
Rule = Callable[[Path], list[str]]
Break = tuple[Rule, str, str, str]


def write(root: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        path = root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    return root


def break_tree(root: Path, name: str, old: str, new: str) -> Path:
    """Replace `old` with `new` in a file. An empty `old` creates the file, or deletes it if `new` is empty too."""
    path = root / name
    if not old and not new:
        path.unlink()
    elif not old:
        write(root, {name: new})
    else:
        text = path.read_text()
        assert old in text, f"the negative control is out of date: {name} does not contain {old!r}"
        path.write_text(text.replace(old, new))
    return root


def rule_tests(rules: list[Rule], good: dict[str, str], breaks: list[Break]) -> tuple[Callable[..., None], ...]:
    """Three tests: the project passes each rule, so does the `good` tree, and each of the `breaks` makes its rule
    fail.
    """
    assert {rule for rule, *_ in breaks} == set(rules), "every rule needs a negative control"
    each_rule = pytest.mark.parametrize("rule", rules, ids=lambda rule: rule.__name__)
    ids = [f"{rule.__name__}-{number}" for number, (rule, *_) in enumerate(breaks)]

    @each_rule
    def test_project_passes(rule):
        assert (violations := rule(ROOT)) == [], violations  # pytest explains assertions only in test modules

    @each_rule
    def test_valid_tree_passes(rule, tree):
        assert rule(tree(good)) == []

    @pytest.mark.parametrize(("rule", "name", "old", "new"), breaks, ids=ids)
    def test_broken_tree_fails(rule, name, old, new, tree):
        assert rule(break_tree(tree(good), name, old, new)) != []

    return test_project_passes, test_valid_tree_passes, test_broken_tree_fails
