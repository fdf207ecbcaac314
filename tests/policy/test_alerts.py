"""Alert pages, their index and `holdfast health` agree with the alert rules, and every rule has a test."""

import re
import runpy
import shutil
from pathlib import Path

import pytest
import yaml

from tests.support import ROOT

GENERATOR = runpy.run_path(str(ROOT / "cli/holdfast_cli/dev/alert_pages.py"))
RULES, PAGES, CODES = (GENERATOR[name] for name in ("RULES", "PAGES", "CODES"))
ALERTS = {
    rule["alert"]
    for group in yaml.safe_load((ROOT / RULES).read_text())["groups"]
    for rule in group["rules"]
    if "alert" in rule
}


def outdated(root: Path) -> set[str]:
    return {path.name for path, text in GENERATOR["generate"](root).items() if path.read_text() != text}


def test_generated_text_is_current():
    assert outdated(ROOT) == set(), "edit rules.yml, then run: python cli/holdfast_cli/dev/alert_pages.py"


@pytest.mark.parametrize(
    ("file", "old", "new", "expected"),
    [
        (RULES, r'(alert: NodeDown\n.*?notice: ")', r"\1Edited. ", {"NodeDown.md", "README.md", "codes.py"}),
        (RULES, r"(alert: NodeDown\n.*?severity: )warning", r"\1critical", {"NodeDown.md", "README.md", "codes.py"}),
        (RULES, r"(alert: RegionUnseen\n.*?else }}holdfast-deploy) health", r"\1 verify", {"RegionUnseen.md"}),
        (f"{PAGES}/NodeDown.md", r"\$ holdfast health", "$ uptime", {"NodeDown.md"}),
        (f"{PAGES}/ContainerDown.md", r"(## Impact\n)", r"\1Edited. ", {"README.md", "codes.py"}),
        (CODES, '"critical"', '"warning"', {"codes.py"}),
    ],
)
def test_drift_is_detected(tmp_path, file, old, new, expected):
    shutil.copytree(ROOT / PAGES, tmp_path / PAGES)
    for name in (RULES, CODES):
        (tmp_path / name).parent.mkdir(parents=True)
        shutil.copy(ROOT / name, tmp_path / name)
    (tmp_path / file).write_text(re.sub(old, new, (ROOT / file).read_text(), count=1, flags=re.S))
    assert outdated(tmp_path) == expected


def test_every_page_belongs_to_an_alert_or_finding_and_has_all_sections():
    pages = {
        page.stem: re.findall(r"^## (.*)", page.read_text(), re.M)
        for page in (ROOT / PAGES).glob("*.md")
        if page.stem != "README"
    }
    assert pages.keys() <= ALERTS | runpy.run_path(str(ROOT / CODES))["CODES"].keys()
    assert pages == {name: ["Severity", "Impact", "Diagnosis", "Mitigation", "False positives"] for name in pages}


def test_every_alert_has_a_rule_test():
    assert ALERTS - set(re.findall(r"\w+", (ROOT / "tests/roles/monitoring/rules_test.yml").read_text())) == set()
