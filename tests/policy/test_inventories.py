"""The production example is complete, and contains no secrets or lab settings."""

import re
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import Any

from tests.policy.rules import SECRET, Break, rule_tests
from tests.support import ROOT
from tests.support.role_sources import load

REFERENCE = re.compile(r"\{\{ (\w+)(?: if \w+ else '')? \}\}")  # may be empty when its feature is off
LOOKS_SECRET = re.compile(
    r"[0-9a-fA-F]{16,}|(?=\S*\d)(?=\S*[a-z])(?=\S*[A-Z])[A-Za-z0-9+/_=-]{20,}|-----BEGIN .*", re.S
)
CONTAINERS = "inventories/lab/group_vars/all/containers.yml"
EXAMPLE_ADDRESS = re.compile(r"192\.0\.2\.\d+|198\.51\.100\.\d+|203\.0\.113\.\d+|127\.0\.0\.1")


def production(root: Path) -> Path:
    return root / "inventories/production"


def variable_files(root: Path) -> dict[Path, dict[str, Any]]:
    """The variables of the example and of playbooks/group_vars, by file. The encrypted vault is skipped."""
    found = sorted([*production(root).glob("group_vars/**/*.yml"), *root.glob("playbooks/group_vars/*.yml")])
    return {path: load(path) or {} for path in found if path.name != "vault.yml"}


def values(variables: Any, name: str = "") -> Iterator[tuple[str, Any]]:
    """Yield (name, value) for every scalar in nested variables. The name is that of the nearest variable or key."""
    if isinstance(variables, dict):
        for key, value in variables.items():
            yield from values(value, str(key))
    elif isinstance(variables, list):
        for value in variables:
            yield from values(value, name)
    else:
        yield name, variables


def lab_settings_have_reasons(root: Path) -> list[str]:
    lines = (root / CONTAINERS).read_text().splitlines()
    return [
        f"no comment explains {line}"
        for above, line in pairwise(["", *lines])
        if line[:1].isalpha() and not above.startswith("#")
    ]


def main_options(spec: Path) -> dict[str, dict[str, Any]]:
    return dict(load(spec)["argument_specs"]["main"]["options"])


def sets_what_roles_require(root: Path) -> list[str]:
    """Every required role option is set by the inventory or by a playbook."""
    given = {name for variables in variable_files(root).values() for name in variables}
    given |= set(
        re.findall(r"^ +(\w+):", "".join(path.read_text() for path in (root / "playbooks").glob("*.yml")), re.M)
    )
    violations = []
    for spec in sorted(root.glob("roles/*/meta/argument_specs.yml")):
        violations += [
            f"{name} is required and not set"
            for name, option in main_options(spec).items()
            if option.get("required") and name not in given
        ]
    return violations


def secrets_come_from_the_vault(root: Path) -> list[str]:
    violations = []
    for path, variables in variable_files(root).items():
        for name, value in variables.items():
            if name.startswith("vault_"):
                violations.append(f"{path.name}: {name} is defined outside the vault")
            elif SECRET.search(name):
                reference = REFERENCE.fullmatch(str(value))
                if not reference or not (reference[1].startswith("vault_") or SECRET.search(reference[1])):
                    violations.append(f"{path.name}: {name} does not come from a vault_ variable")
        violations += [
            f"{path.name}: {name} looks like a secret"
            for name, value in values(variables)
            if LOOKS_SECRET.fullmatch(str(value))
        ]
        violations += [
            f"{path.name}: {name} gives a vault_ variable a default"
            for name, value in values(variables)
            if re.search(r"vault_\w+ *\|", str(value))
        ]
    return violations


def preflight_knows_switches_and_lists(root: Path) -> list[str]:
    """Preflight must check the type of every boolean and string list, because a plain string would be
    misinterpreted.
    """
    options = {
        name: option
        for spec in root.glob("roles/*/meta/argument_specs.yml")
        for name, option in main_options(spec).items()
    }
    known = {
        name
        for task in load(root / "playbooks/tasks/check_types.yml")
        for names in task.get("vars", {}).values()
        for name in names
    }
    violations = []
    for variables in variable_files(root).values():
        for name, value in variables.items():
            of_names = (
                isinstance(value, list) and options.get(name, {}).get("elements") == "str" and "{{" not in str(value)
            )
            if (isinstance(value, bool) or of_names) and name not in known:
                violations.append(f"playbooks/tasks/check_types.yml does not check {name}")
    return violations


def vault_is_encrypted(root: Path) -> list[str]:
    found = [path for path in (root / "inventories").glob("**/*vault*") if path.is_file()]
    return [f"{path.name} is not encrypted" for path in found if not path.read_text().startswith("$ANSIBLE_VAULT;")]


def readme_lists_the_vault(root: Path) -> list[str]:
    used = {
        name
        for variables in variable_files(root).values()
        for _, value in values(variables)
        for name in re.findall(r"vault_\w+", str(value))
    }
    listed = set(re.findall(r"^\| `(vault_\w+)`", (production(root) / "README.md").read_text(), re.M))
    return [f"{name} is only in the README or only used" for name in sorted(used ^ listed)]


def holds_nothing_of_the_lab(root: Path) -> list[str]:
    violations = []
    for path in [production(root) / "hosts.yml", *variable_files(root)]:
        settings = re.sub(r"^\s*#.*$", "", path.read_text(), flags=re.M)
        violations += [
            f"{path.name}: {found}"
            for found in re.findall(r"\blab[_-]\w+|\.lab\b|StrictHostKeyChecking|UserKnownHostsFile", settings)
        ]
        violations += [
            f"{path.name}: {found}"
            for found in re.findall(r"\d+\.\d+\.\d+\.\d+", settings)
            if not EXAMPLE_ADDRESS.fullmatch(found)
        ]
    return violations


def nothing_is_latest(root: Path) -> list[str]:
    places = [
        *root.glob("inventories/**/*.yml"),
        *root.glob("roles/**/*.yml"),
        *root.glob("roles/**/*.j2"),
        *root.glob("roles/**/Dockerfile"),
    ]
    return [
        f"{path.name} asks for the latest"
        for path in places
        if re.search(r"[:=@ ]latest\b", re.sub(r"#.*", "", path.read_text()))
    ]


RULES = [
    lab_settings_have_reasons,
    sets_what_roles_require,
    preflight_knows_switches_and_lists,
    secrets_come_from_the_vault,
    vault_is_encrypted,
    readme_lists_the_vault,
    holds_nothing_of_the_lab,
    nothing_is_latest,
]

GROUP_VARS = "inventories/production/group_vars"
LAMP = f"{GROUP_VARS}/all/lamp.yml"
GOOD = {
    CONTAINERS: "# Containers have no bulb.\nlamp_is_on: false\n",
    "inventories/production/hosts.yml": "all: {hosts: {a.example.net: {ansible_host: 192.0.2.1}}}\n",
    "inventories/production/README.md": "| `vault_lamp_password` | x |\n",
    LAMP: 'lamp_password: "{{ vault_lamp_password }}"\nlamp_user: bob\nlamp_image: "{{ lamp_images.a }}"\n',
    f"{GROUP_VARS}/all/use.yml": "lamp_is_on: true\nlamp_rooms: [hall]\n",
    f"{GROUP_VARS}/all/shade.yml": "shade_password: \"{{ lamp_password if lamp_rooms else '' }}\"\n",
    "playbooks/tasks/check_types.yml": "- vars: {switches: [lamp_is_on], lists: [lamp_rooms]}\n",
    "playbooks/group_vars/all.yml": 'lamp_plug: "{{ vault_lamp_password }}"\n',
    "playbooks/site.yml": "- hosts: all\n  vars:\n    lamp_list: []\n",
    "roles/lamp/meta/argument_specs.yml": "argument_specs: {main: {options: "
    "{lamp_user: {required: true}, lamp_list: {required: true}, lamp_rooms: {elements: str}}}}\n",
}
BREAKS: list[Break] = [
    (lab_settings_have_reasons, CONTAINERS, "false\n", "false\nlamp_rooms: []\n"),
    (sets_what_roles_require, LAMP, "lamp_user: bob\n", ""),
    (preflight_knows_switches_and_lists, "playbooks/tasks/check_types.yml", "lamp_is_on", "lamp_burns"),
    (preflight_knows_switches_and_lists, "playbooks/tasks/check_types.yml", "lamp_rooms", "lamp_halls"),
    (secrets_come_from_the_vault, LAMP, "{{ vault_lamp_password }}", "changeme"),
    (secrets_come_from_the_vault, LAMP, "{{ vault_lamp_password }}", "{{ lamp_user }}"),
    (secrets_come_from_the_vault, LAMP, "{{ vault_lamp_password }}", "{{ vault_lamp_password | default('x') }}"),
    (secrets_come_from_the_vault, f"{GROUP_VARS}/all/shade.yml", "else ''", "else 'x'"),
    (secrets_come_from_the_vault, LAMP, "lamp_user: bob", "vault_lamp_password: bob"),
    (
        secrets_come_from_the_vault,
        "playbooks/group_vars/all.yml",
        "lamp_plug",
        "lamp_user: bob\nlamp_secret: x\nlamp_plug",
    ),
    (secrets_come_from_the_vault, LAMP, "bob", "0123456789abcdef0123456789abcdef"),
    (secrets_come_from_the_vault, LAMP, "bob", "[{name: {deep: Zm9vYmFyQmF6MTIzNDU2Nzg5}}]"),
    (vault_is_encrypted, f"{GROUP_VARS}/all/vault.yml", "", "vault_lamp_password: x\n"),
    (vault_is_encrypted, f"{GROUP_VARS}/all/vault.example.yml", "", "vault_lamp_password: x\n"),
    (readme_lists_the_vault, "inventories/production/README.md", "vault_lamp_password", "vault_lamp_passwort"),
    (holds_nothing_of_the_lab, LAMP, "bob", '"{{ lab_state_dir }}"'),
    (holds_nothing_of_the_lab, LAMP, "bob", '"-o StrictHostKeyChecking=no"'),
    (holds_nothing_of_the_lab, "inventories/production/hosts.yml", "192.0.2.1", "10.0.0.1"),
    (nothing_is_latest, LAMP, "bob", "debian:latest"),
]


test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests(RULES, GOOD, BREAKS)


def test_host_keys_are_checked():
    assert re.search(r"^host_key_checking = True$", (ROOT / "ansible.cfg").read_text(), re.M)
