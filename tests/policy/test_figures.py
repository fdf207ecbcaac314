"""The generated tables of docs/measured.md."""

import pytest
from holdfast_cli.dev import figures
from holdfast_cli.dev.affected import FIGURES, FIGURES_PAGE
from holdfast_ops.errors import Problem

from tests.support import ROOT

PAGE = "Before.\n\n<!-- generated table: times -->\n\nBetween.\n\n| by | hand |\n"


@pytest.fixture
def root(tmp_path, monkeypatch):
    monkeypatch.setattr(figures, "cpu_speed", lambda: 30)
    for name, text in {FIGURES: "{}", FIGURES_PAGE: PAGE}.items():
        (tmp_path / name).parent.mkdir()
        (tmp_path / name).write_text(text)
    return tmp_path


def test_the_tables_are_current():
    page = (ROOT / FIGURES_PAGE).read_text()
    assert page == figures.generate(page, figures.load(ROOT)), "run: PYTHONPATH=cli python -m holdfast_cli.dev.figures"


def test_a_new_result_replaces_only_its_own_row(root):
    figures.publish("times", {"what": "site", "s": "90"}, {"what": "verify", "s": "40"}, commit="old", root=root)
    figures.publish("times", {"what": "site", "s": "70"}, commit="new", root=root)
    page = (root / FIGURES_PAGE).read_text()
    rows = [line.split(" | ")[:2] for line in page.splitlines() if line.endswith(" x 30 |")]
    assert rows == [["| site", "70"], ["| verify", "40"]]
    assert [row["commit"] for row in figures.load(root)["times"]] == ["new", "old"]
    assert figures.generate(page, {}) == PAGE


def test_a_table_without_a_place_on_the_page_is_refused(root):
    with pytest.raises(Problem, match="other"):
        figures.publish("other", {"what": "site"}, root=root)
    assert figures.load(root) == {}
