"""Copies each alert's severity, impact and first command from the Prometheus rules to its page, the index and
`holdfast health`.

Run it after editing roles/monitoring/files/rules.yml. A finding that only `holdfast health` reports has no rule and is
defined by its page.
"""

import json
import re
from pathlib import Path

import yaml

RULES, PAGES, CODES = "roles/monitoring/files/rules.yml", "docs/alerts", "app/src/holdfast/health/codes.py"
#: The generated parts of a page. Everything else on it is edited directly.
SEVERITY = re.compile(r"(?<=^## Severity\n\*\*)\w+", re.M)
IMPACT = re.compile(r"(?<=^## Impact\n).+", re.M)
FIRST = re.compile(r"(?<=^## Diagnosis\n```console\n)(?s:.*?)(?=\n```)", re.M)


def branches(annotation: str) -> list[str]:
    """Return the text of each branch of an annotation's Go template, with labels as <placeholders>."""
    named = re.sub(r"\{\{ (?:\$labels\.|\. \| first \| label `)(\w+)`? \}\}", r"<\1>", annotation)
    return [part.strip() for part in re.split(r"\{\{-? (?:if|with|else|end)\b.*?\}\}", named) if part.strip()]


def console(first: str) -> str:
    """Format the commands for a console block. A precondition ("after ...: command") becomes a comment.

    The rules pass a runbook's reason as YAML, which needs no double quotes. The pages use the form of the rest of the
    manual.
    """
    first = re.sub(r"\{reason: ([^{}]*)\}", r'reason="\1"', first)
    return "\n".join(re.sub(r"^\$ (after .*?): ", r"# \1:\n$ ", f"$ {command}") for command in branches(first))


def find(pattern: re.Pattern[str], page: Path, text: str) -> re.Match[str]:
    if not (match := pattern.search(text)):
        raise ValueError(f"{page} lacks its Severity, Impact or Diagnosis section. Use the layout of the other pages.")
    return match


def generate(root: Path) -> dict[Path, str]:
    """Return the up-to-date text of each file with generated parts.

    Raises OSError or ValueError for a missing or malformed page.
    """
    files: dict[Path, str] = {}
    alerts: dict[str, tuple[Path, list[str]]] = {}  # name -> (page, [severity, impact of each branch])
    for rule in (
        rule
        for group in yaml.safe_load((root / RULES).read_text())["groups"]
        for rule in group["rules"]
        if "alert" in rule
    ):
        severity, annotations = rule["labels"]["severity"], rule["annotations"]
        page, impacts = root / annotations["runbook_url"], branches(annotations["notice"])
        alerts[rule["alert"]], text = (page, [severity, *impacts]), page.read_text()
        if page.stem == rule["alert"]:  # otherwise it shares another alert's page
            for pattern, value in (
                (SEVERITY, severity),
                (IMPACT, " ".join(impacts)),
                (FIRST, console(annotations["first"])),
            ):
                start, end = find(pattern, page, text).span()
                text = text[:start] + value + text[end:]
            files[page] = text
    index = root / PAGES / "README.md"
    for page in set(index.parent.glob("*.md")) - {index, *files}:
        alerts[page.stem] = (page, [find(pattern, page, page.read_text())[0] for pattern in (SEVERITY, IMPACT)])

    ordered = sorted(
        (severity != "critical", name, page.name, severity, impacts)
        for name, (page, (severity, *impacts)) in alerts.items()
    )
    rows = [
        f"| [{name}]({page}) | {severity} | {' '.join(impacts)} |\n" for _, name, page, severity, impacts in ordered
    ]
    files[index] = re.sub(r"(?m)^\| \[.*\n", "", index.read_text()) + "".join(rows)
    files[root / CODES] = re.sub(
        r'(?m)^(    "(\w+)": ).*',
        lambda line: f"{line[1]}({json.dumps(alerts[line[2]][1])[1:-1]}),",
        (root / CODES).read_text(),
    )
    return files


if __name__ == "__main__":
    for path, content in generate(Path(__file__).resolve().parents[3]).items():
        path.write_text(content)
