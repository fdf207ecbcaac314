"""Jinja in YAML stays declarative. Logic that needs a loop belongs in a filter in lib/holdfast_ops."""

import re
from collections.abc import Iterator
from pathlib import Path

from tests.policy.rules import rule_tests
from tests.support.role_sources import MESSAGES, load, strings

LOOP = re.compile(r"\{%[-+]?\s*(for|macro)\b")
MUTATION = re.compile(r"\{%[-+]?\s*(do\b|set\s+(_|\w+\.\w+)\s*=)|\{[{%].*\.(append|extend|insert|update|setdefault|pop|remove)\(", re.S)


def matches(root: Path, pattern: re.Pattern[str]) -> Iterator[tuple[Path, str]]:
    for directory in ("roles", "playbooks", "runbooks", "inventories"):
        for path in sorted((root / directory).rglob("*.yml")):
            yield from ((path.relative_to(root), key) for key, text in strings(load(path)) if pattern.search(text))


def loops_only_format_messages(root: Path) -> list[str]:
    return [f"{path}: {key} has a Jinja loop or macro; use a filter" for path, key in matches(root, LOOP) if key not in MESSAGES]


def expressions_mutate_nothing(root: Path) -> list[str]:
    return [f"{path}: {key} mutates a value in Jinja; use a filter" for path, key in matches(root, MUTATION)]


TASKS = "roles/lamp/tasks/main.yml"
GOOD = {TASKS: "- fail: {msg: '{% for lamp in lamps %}{{ lamp }} is off. {% endfor %}'}"}
BREAKS = [
    (loops_only_format_messages, TASKS, "fail: {msg", "set_fact: {lamp_state"),
    (loops_only_format_messages, "runbooks/lamp.yml", "", "- vars: {lit: '{%- for lamp in lamps -%}1{%- endfor -%}'}"),
    (expressions_mutate_nothing, TASKS, "{{ lamp }}", "{%- set _ = lit.sort() -%}"),
    (expressions_mutate_nothing, TASKS, "{{ lamp }}", "{% set state.lit = lamp %}"),
    (expressions_mutate_nothing, TASKS, "{{ lamp }}", "{{ lit.append(lamp) }}"),
]
test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests(
    [loops_only_format_messages, expressions_mutate_nothing], GOOD, BREAKS
)
