"""A role's entry point is either marked internal, or listed in released_names.yml and kept for good."""

import functools
from pathlib import Path

from holdfast_cli.dev.role_variables import is_internal, read_entry_points

from tests.policy.rules import Break, rule_tests
from tests.support.public_names import variables
from tests.support.role_sources import load, roles

NAMES = "tests/policy/released_names.yml"


def listed(root: Path) -> set[str]:
    scopes = {scope: names for scope, names in load(root / NAMES).items() if scope.endswith(" entry points")}
    return {f"{scope.split()[1]}/{name}" for scope, names in scopes.items() for name in names.split()}


@functools.cache
def public(root: Path) -> set[str]:
    return {
        f"{role.name}/{name}"
        for role in roles(root)
        for name, spec in read_entry_points(role).items()
        if (role / f"tasks/{name}.yml").is_file() and not is_internal(spec)
    }


def released_entry_points_stay_public(root: Path) -> list[str]:
    return [f"{name} is released, but missing or marked internal" for name in sorted(listed(root) - public(root))]


def new_entry_points_are_internal(root: Path) -> list[str]:
    return [
        f"{name}: start its short_description with 'Internal.', or add it to {NAMES} if users are to call it"
        for name in sorted(public(root) - listed(root))
    ]


def test_public_names_omit_internal_entry_points_with_their_arguments_and_outputs():
    found = {(scope, name) for scope, names in variables() for name in names if "safeguards" in scope + name}
    assert {(scope, name) for scope, name in found if scope != "inventory"} == {("role safeguards", "wait_seconds")}


SPECS = "roles/lamp/meta/argument_specs.yml"
GOOD = {
    NAMES: "role lamp entry points: main",
    SPECS: "argument_specs: {main: {short_description: Light it}, dim: {short_description: Internal. Dim it}}",
    "roles/lamp/tasks/main.yml": "[]",
    "roles/lamp/tasks/dim.yml": "[]",
}
BREAKS: list[Break] = [
    (released_entry_points_stay_public, SPECS, "Light", "Internal. Light"),
    (released_entry_points_stay_public, SPECS, "main", "light"),
    (released_entry_points_stay_public, "roles/lamp/tasks/main.yml", "", ""),
    (new_entry_points_are_internal, SPECS, "Internal. ", ""),
    (new_entry_points_are_internal, SPECS, "short_description: Internal. Dim it", ""),
]
RULES = [released_entry_points_stay_public, new_entry_points_are_internal]

test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests(RULES, GOOD, BREAKS)
