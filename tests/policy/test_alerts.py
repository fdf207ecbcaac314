"""Each alert has a page that begins with its first command, and a test of its rule. `holdfast health` says what alerts say."""

import ast
import re
from pathlib import Path

from conftest import Break, rule_tests
from role_sources import load

RULES_FILE = "roles/monitoring/files/rules.yml"
TESTS_FILE = "tests/roles/monitoring/rules_test.yml"
CODES_FILE = "app/src/holdfast/health/findings.py"


def alerts(root: Path) -> list[dict]:
    return [rule for group in load(root / RULES_FILE)["groups"] for rule in group["rules"] if "alert" in rule]


def codes(root: Path) -> dict[str, tuple[str, str]]:
    """What `holdfast health` finds by itself: severity, and what clients notice."""
    tree = ast.parse((root / CODES_FILE).read_text())
    [table] = [node.value for node in tree.body if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == "CODES"]
    return {key.value: (ast.unparse(said.elts[0]).lower(), said.elts[1].value) for key, said in zip(table.keys, table.values, strict=True)}


def branches(annotation: str) -> list[str]:
    """What an annotation can say, with placeholders as pages write them: one text, or that of each branch of its condition."""
    named = re.sub(r"\{\{ (?:\$labels\.|\. \| first \| label `)(\w+)`? \}\}", r"<\1>", annotation)
    return [part.strip() for part in re.split(r"\{\{-? (?:if|with|else|end)\b.*?\}\}", named) if part.strip()]


def each_has_a_page_with_its_first_command(root: Path) -> list[str]:
    wrong = []
    for alert in alerts(root):
        page = root / alert["annotations"]["runbook_url"]
        if not page.is_file():
            wrong.append(f"{alert['alert']}: {page.relative_to(root)} is missing")
        elif page.stem == alert["alert"]:
            commands = [first.rpartition("then: ")[2] for first in branches(alert["annotations"]["first"])]
            shown = [command for command in commands if f"$ {command}\n" in page.read_text()]
            missing = [command for command in commands if command not in shown and not (shown and f"`{command}`" in page.read_text())]
            wrong += [f"{page.name} does not begin with: {command}" for command in missing]
    return wrong


def each_says_what_users_notice_as_its_page_does(root: Path) -> list[str]:
    said = [(alert["annotations"]["runbook_url"], alert["annotations"]["notice"]) for alert in alerts(root)]
    said += [(f"docs/alerts/{code}.md", notice) for code, (_, notice) in codes(root).items()]
    wrong, conditional = [], {page for page, notice in said if len(branches(notice)) > 1}
    for page, notice in said:
        line, texts = re.search(r"\*\*Users notice\.\*\* (.*)", (root / page).read_text())[1], branches(notice)
        if not (all(text in line for text in texts) if page in conditional else line == notice):
            wrong.append(page)
    return wrong


def health_is_as_severe_as_the_alert(root: Path) -> list[str]:
    severity = {alert["alert"]: alert["labels"]["severity"] for alert in alerts(root)}
    return [code for code, (said, _) in codes(root).items() if severity.get(code, said) != said]


def each_page_is_of_an_alert(root: Path) -> list[str]:
    known = {alert["annotations"]["runbook_url"] for alert in alerts(root)} | {f"docs/alerts/{code}.md" for code in codes(root)}
    return [str(page) for page in (root / "docs/alerts").glob("*.md") if str(page.relative_to(root)) not in known]


def each_is_tested(root: Path) -> list[str]:
    text = (root / TESTS_FILE).read_text()
    return [f"{alert['alert']} is in no test" for alert in alerts(root) if not re.search(rf"\b{alert['alert']}\b", text)]


RULES = [
    each_has_a_page_with_its_first_command,
    each_says_what_users_notice_as_its_page_does,
    health_is_as_severe_as_the_alert,
    each_page_is_of_an_alert,
    each_is_tested,
]
PAGE = "docs/alerts/LampDark.md"
GOOD = {
    RULES_FILE: """
groups:
  - name: lamps
    rules:
      - {record: lamps, expr: vector(1)}
      - alert: LampDark
        expr: lamps == 0
        labels: {severity: warning}
        annotations: {notice: It is dark., first: "lamp status {{ $labels.lamp }}", runbook_url: docs/alerts/LampDark.md}
""",
    CODES_FILE: 'CODES = {"LampDark": (WARNING, "It is dark.")}\n',
    PAGE: "# LampDark\n\n**Users notice.** It is dark.\n\n$ lamp status <lamp>\n",
    TESTS_FILE: "tests: [LampDark]\n",
}
BREAKS: list[Break] = [
    (each_has_a_page_with_its_first_command, PAGE, "", ""),
    (each_has_a_page_with_its_first_command, PAGE, "lamp status", "lamp state"),
    (each_says_what_users_notice_as_its_page_does, CODES_FILE, "It is dark", "Nothing"),
    (each_says_what_users_notice_as_its_page_does, RULES_FILE, "It is dark", "Nothing"),
    (
        each_has_a_page_with_its_first_command,
        RULES_FILE,
        '"lamp status {{ $labels.lamp }}"',
        '"{{ if 1 }}lamp status <lamp>{{ else }}ls{{ end }}"',
    ),
    (each_says_what_users_notice_as_its_page_does, RULES_FILE, "It is dark.", '"{{ if 1 }}It is dark.{{ else }}Nothing.{{ end }}"'),
    (health_is_as_severe_as_the_alert, CODES_FILE, "WARNING", "CRITICAL"),
    (each_page_is_of_an_alert, "docs/alerts/LampLost.md", "", "# LampLost\n"),
    (each_is_tested, TESTS_FILE, "LampDark", "LampDarker"),
]


test_project, test_good_tree, test_control = rule_tests(RULES, GOOD, BREAKS)
