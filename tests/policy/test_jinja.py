"""Jinja in YAML stays declarative. Logic that needs a loop or a long expression belongs in lib/holdfast_ops."""

import re
from collections.abc import Iterator
from pathlib import Path

from tests.policy.rules import rule_tests
from tests.support.role_sources import CONDITIONS, MESSAGES, load, strings

LOOP = re.compile(r"\{%[-+]?\s*(for|macro)\b")
MUTATION = re.compile(
    r"\{%[-+]?\s*(do\b|set\s+(_|\w+\.\w+)\s*=)|\{[{%].*\.(append|extend|insert|update|setdefault|pop|remove)\(", re.S
)
EXPRESSION = re.compile(r"\{\{(.*?)\}\}(?!\})|\{%(.*?)%\}", re.S)
#: With whitespace collapsed, so that folding a line changes nothing.
MAX_CHARACTERS = 200
#: A runbook's plan and a checklist item's evidence are messages too.
PROSE = MESSAGES | {"evidence_plan", "evidence"}


def texts(root: Path) -> Iterator[tuple[Path, str, str]]:
    for directory in ("roles", "playbooks", "runbooks", "inventories"):
        for path in sorted((root / directory).rglob("*.yml")):
            yield from ((path.relative_to(root), key, text) for key, text in strings(load(path)))


def matches(root: Path, pattern: re.Pattern[str]) -> Iterator[tuple[Path, str]]:
    return ((path, key) for path, key, text in texts(root) if pattern.search(text))


def loops_only_format_messages(root: Path) -> list[str]:
    return [
        f"{path}: {key} has a Jinja loop or macro; use a filter"
        for path, key in matches(root, LOOP)
        if key not in MESSAGES
    ]


def expressions_mutate_nothing(root: Path) -> list[str]:
    return [f"{path}: {key} mutates a value in Jinja; use a filter" for path, key in matches(root, MUTATION)]


def expressions_are_short(root: Path) -> list[str]:
    return [
        f"{path}: {key} has an expression of {length} characters; use a filter or the lookup derived, or name its parts"
        for path, key, text in texts(root)
        if key not in PROSE
        for expression in ([text] if key in CONDITIONS else map("".join, EXPRESSION.findall(text)))
        if (length := len(" ".join(expression.split()))) > MAX_CHARACTERS
    ]


LONGEST = "not     " + "x" * (MAX_CHARACTERS - len("not "))
VARS = "roles/lamp/vars/main.yml"
TASKS = "roles/lamp/tasks/main.yml"
GOOD = {TASKS: "- fail: {msg: '{% for lamp in lamps %}{{ lamp }} is off. {% endfor %}'}"}
GOOD[VARS] = "{lit: '{{ LONGEST }}', when: LONGEST, msg: '{{ LONGEST or dark }}'}".replace("LONGEST", LONGEST)
BREAKS = [
    (expressions_are_short, VARS, "x }}", "xx }}"),
    (expressions_are_short, VARS, "x, msg", "xx, msg"),
    (expressions_are_short, VARS, "lit: '", "lit: '{% set dark = " + LONGEST + " %}"),
    (loops_only_format_messages, TASKS, "fail: {msg", "set_fact: {lamp_state"),
    (loops_only_format_messages, "runbooks/lamp.yml", "", "- vars: {lit: '{%- for lamp in lamps -%}1{%- endfor -%}'}"),
    (expressions_mutate_nothing, TASKS, "{{ lamp }}", "{%- set _ = lit.sort() -%}"),
    (expressions_mutate_nothing, TASKS, "{{ lamp }}", "{% set state.lit = lamp %}"),
    (expressions_mutate_nothing, TASKS, "{{ lamp }}", "{{ lit.append(lamp) }}"),
]
test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests(
    [loops_only_format_messages, expressions_mutate_nothing, expressions_are_short], GOOD, BREAKS
)
