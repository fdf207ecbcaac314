"""The repository read as data. A rule is a function that takes a directory and returns what is wrong in it, one line each.

Every rule has a control: a small tree that obeys all rules (`good_tree`), broken in one place, on which the rule must object.
"""

import re
from collections.abc import Callable
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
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
    """Replace `old` by `new` in a file of the tree; `old` == "" makes the file, `new` == "" without `old` removes it."""
    path = root / name
    if not old and not new:
        path.unlink()
    elif not old:
        write(root, {name: new})
    else:
        text = path.read_text()
        assert old in text, f"the control is out of date: {name} does not hold {old!r}"
        path.write_text(text.replace(old, new))
    return root


def rule_tests(rules: list[Rule], good: dict[str, str], breaks: list[Break]) -> tuple[Callable[..., None], ...]:
    """Three tests: the project passes each rule, so does the `good` tree, and each of the `breaks` makes its rule fail."""
    assert {rule for rule, *_ in breaks} == set(rules), "every rule needs a negative control"
    each_rule = pytest.mark.parametrize("rule", rules, ids=lambda rule: rule.__name__)
    ids = [f"{rule.__name__}-{number}" for number, (rule, *_) in enumerate(breaks)]

    @each_rule
    def test_project(rule):
        assert rule(ROOT) == []

    @each_rule
    def test_good_tree(rule, tree):
        assert rule(tree(good)) == []

    @pytest.mark.parametrize(("rule", "name", "old", "new"), breaks, ids=ids)
    def test_control(rule, name, old, new, tree):
        assert rule(break_tree(tree(good), name, old, new)) != []

    return test_project, test_good_tree, test_control


@pytest.fixture
def tree(tmp_path: Path) -> Callable[[dict[str, str]], Path]:
    return lambda files: write(tmp_path, files)
