"""Conventions for roles. docs/architecture.md and CONTRIBUTING.md give the reasons."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import jinja2
from holdfast_cli.dev.role_variables import is_internal, read_entry_points

from tests.policy.rules import SECRET, Break, rule_tests
from tests.support import ROOT
from tests.support.role_sources import load, role_tasks, roles, specs, tasks, templates

WANTS_UNIT = re.compile(
    r"timeout|drain|window|delay|interval|grace|_life|_age|memory|max_value|drift|staleness|_before|_size"
)
UNITS = re.compile(r"_(seconds|ms|minutes|hours|days|bytes)$")
NEGATIVE = re.compile(r"_(no|not|without|disable|disabled|skip|dont)_")
PACKAGE_LOCK_SECONDS = 900
LAB_PACKAGES = "cli/holdfast_cli/lab/host/cached-packages.txt"


def defaults(role: Path) -> dict[str, Any]:
    return load(role / "defaults/main.yml") or {}


def unconverted(node: jinja2.nodes.Node, kinds: dict[str, str]) -> Iterator[str]:
    """Yield each use of an option that lacks its type's filter (bool, int or float)."""
    for child in node.iter_child_nodes():
        kind = kinds.get(child.name) if isinstance(child, jinja2.nodes.Name) else None
        if kind and not (isinstance(node, jinja2.nodes.Filter) and node.name == kind):
            yield f"{child.name} is used without `| {kind}`"
        yield from unconverted(child, kinds)


def has_its_files(root: Path) -> list[str]:
    """A role that users cannot call has no settings of theirs to check, and so needs no preflight."""
    violations = []
    for role in roles(root):
        wanted = ["meta/argument_specs.yml", "defaults/main.yml", "tasks/main.yml", "README.md"]
        if not (role / wanted[0]).is_file() or not all(map(is_internal, read_entry_points(role).values())):
            wanted.append("tasks/preflight.yml")
        violations += [f"{role.name}: {name} is missing" for name in wanted if not (role / name).is_file()]
    return violations


def specs_equal_defaults(root: Path) -> list[str]:
    violations = []
    for role in roles(root):
        options, given = specs(role), defaults(role)
        violations += [f"{role.name}: {name} has a default and no spec" for name in given.keys() - options.keys()]
        for name, option in options.items():
            if option.get("required") and ("default" in option or name in given):
                violations.append(f"{role.name}: {name} is required and has a default")
            elif not option.get("required") and name not in given:
                violations.append(f"{role.name}: {name} is not required and has no default")
            elif name in given and (option.get("default"), type(option.get("default"))) != (
                given[name],
                type(given[name]),
            ):
                violations.append(
                    f"{role.name}: {name} is {option.get('default')!r} in the spec and {given[name]!r} in the defaults"
                )
            if "type" not in option or not option.get("description"):
                violations.append(f"{role.name}: {name} has no type or no description")
    return violations


def entry_points_exist(root: Path) -> list[str]:
    """Every entry point has a task file, and every task file that a playbook or runbook imports has an argument
    spec.
    """
    violations = []
    for role in roles(root):
        points = load(role / "meta/argument_specs.yml")["argument_specs"]
        violations += [
            f"{role.name}: entry point {point} has no task file"
            for point in points
            if not (role / f"tasks/{point}.yml").is_file()
        ]
    for path in sorted([*root.glob("*books/*.yml"), *root.glob("*books/tasks/*.yml")]):
        for play in [{"tasks": load(path)}] if path.parent.name == "tasks" else load(path):
            for task in tasks(play.get("tasks")):
                used = task.get("ansible.builtin.import_role") or task.get("ansible.builtin.include_role") or {}
                spec = root / "roles" / used.get("name", "") / "meta/argument_specs.yml"
                if used and used.get("tasks_from", "main") not in load(spec)["argument_specs"]:
                    violations.append(f"{path.name}: {used['name']}/{used['tasks_from']} has no argument spec")
    return violations


def names_are_right(root: Path) -> list[str]:
    violations = []
    for role in roles(root):
        own = set(specs(role)) | set(defaults(role))
        violations += [
            f"{role.name}: option {name} does not start with the role's name"
            for name in own
            if not name.startswith(f"{role.name}_")
        ]
        files = [path.stem for path in role.glob("tasks/*.yml")]
        violations += [
            f"{role.name}: {name} is not snake_case"
            for name in [role.name, *own, *files]
            if re.search(r"[^a-z_0-9]", name)
        ]
    return violations


def units_are_named(root: Path) -> list[str]:
    violations = []
    for role in roles(root):
        for name, option in specs(role).items():
            if option["type"] in ("int", "float") and WANTS_UNIT.search(name) and not UNITS.search(name):
                violations.append(f"{role.name}: {name} names no unit")
            if option["type"] == "bool" and NEGATIVE.search(name):
                violations.append(f"{role.name}: {name} is a negative boolean")
    return violations


def switches_and_numbers_may_be_text(root: Path) -> list[str]:
    """Boolean and numeric options must be converted at every use.

    The command line and INI inventories give strings, and the string `false` is truthy.
    """
    options = {name: option["type"] for role in roles(root) for name, option in specs(role).items()}
    kinds = {name: kind for name, kind in options.items() if kind in ("bool", "int", "float")}
    violations = []
    for name, text in templates(root):
        if any(option in text for option in kinds):
            violations += [
                f"{name}: {fault}" for fault in unconverted(jinja2.Environment(autoescape=True).parse(text), kinds)
            ]
    return violations


def roles_stand_alone(root: Path) -> list[str]:
    violations = []
    for role in roles(root):
        if (role / "meta/main.yml").is_file() and (load(role / "meta/main.yml") or {}).get("dependencies") != [
            "_common"
        ]:
            violations.append(f"{role.name}: must depend on _common alone")
        for path in sorted(role.rglob("*")):
            if path.suffix in (".yml", ".j2") and re.search(
                r"\bgroups\s*(\[|\.)|\bhostvars\s*(\[|\.)", path.read_text()
            ):
                violations.append(f"{role.name}: {path.name} reads the inventory's groups or other hosts' variables")
    return violations


def failures_are_not_hidden(root: Path) -> list[str]:
    violations = []
    for role in roles(root):
        for path, task in role_tasks(role):
            where = f"{role.name}/{path.name}: {task.get('name')}"
            if "ignore_errors" in task or "ignore_unreachable" in task:
                violations.append(f"{where}: ignores errors")
            if task.get("failed_when") is False and "register" not in task:
                violations.append(f"{where}: cannot fail, and its result is not registered")
            if "tags" in task:
                violations.append(f"{where}: has tags; they belong into the playbook")
    return violations


def files_in_the_diff(task: dict[str, Any]) -> list[dict[str, Any]]:
    """The files whose content the task shows with --diff, as entries of host_files."""
    if task.get("no_log") or task.get("diff") is False:
        return []
    if "ansible.builtin.copy" in task:
        return [task["ansible.builtin.copy"]]
    if "ansible.builtin.template" in task:
        return [{"template": task["ansible.builtin.template"]["src"]}]
    return [file for file in task.get("host_files", {}).get("files", []) if "dest" in file and not file.get("secret")]


def secrets_are_not_shown(root: Path) -> list[str]:
    violations = []
    for role in roles(root):
        for path, task in role_tasks(role):
            for file in files_in_the_diff(task):
                text = f"{file.get('content', '')} {file.get('loop', '')} {task.get('loop', '')}"
                if (source := role / "templates" / file.get("template", "")).is_file():
                    text += source.read_text()
                if shows := SECRET.search(" ".join(re.findall(r"\{\{.*?\}\}", text))):
                    where = f"{role.name}/{path.name}: {task['name']}"
                    violations.append(f"{where}: writes a {shows[0]} without no_log, diff: false or secret: true")
    return violations


def packages_wait_for_other_installers(root: Path) -> list[str]:
    """A new machine may hold apt's lock for minutes while it installs updates.

    Ansible's default timeout is one minute.
    """
    return [
        f"{role.name}/{path.name}: {task['name']}: lock_timeout is below {PACKAGE_LOCK_SECONDS}"
        for role in roles(root)
        for path, task in role_tasks(role)
        if "ansible.builtin.apt" in task and task["ansible.builtin.apt"].get("lock_timeout", 60) < PACKAGE_LOCK_SECONDS
    ]


def the_lab_has_every_package(root: Path) -> list[str]:
    """Every package that a role installs must be in LAB_PACKAGES, because lab hosts can install only cached
    packages.
    """
    known = set((root / LAB_PACKAGES).read_text().split())
    violations = []
    for role in roles(root):
        own = load(role / "vars/main.yml") if (role / "vars/main.yml").exists() else {}
        for path, task in role_tasks(role):
            named = task.get("host_packages", task.get("ansible.builtin.apt", {})).get("name", [])
            texts = [str([named] if "{{" not in str(named) else named)]
            texts += [str(own[variable]) for variable in re.findall(r"__\w+_packages", texts[0])]
            wanted = {
                name
                for listed in re.findall(r"\[([^][]*)\]", " ".join(texts))
                for name in re.findall(r"'([^']+)'", listed)
            }
            violations += [
                f"{role.name}/{path.name}: {name} is not in {LAB_PACKAGES}" for name in sorted(wanted - known)
            ]
    return violations


RULES = [
    has_its_files,
    specs_equal_defaults,
    entry_points_exist,
    names_are_right,
    units_are_named,
    switches_and_numbers_may_be_text,
    roles_stand_alone,
    failures_are_not_hidden,
    secrets_are_not_shown,
    packages_wait_for_other_installers,
    the_lab_has_every_package,
]

SPEC = """
argument_specs:
  main: &main
    options:
      lamp_watts: {type: int, default: 5, description: Power.}
      lamp_timeout_seconds: {type: int, default: 3, description: Patience.}
      lamp_is_on: {type: bool, default: true, description: Whether it shines.}
      lamp_password: {type: str, required: true, description: Its password.}
  preflight: *main
"""
GOOD = {
    "roles/lamp/meta/argument_specs.yml": SPEC,
    "roles/lamp/defaults/main.yml": "lamp_watts: 5\nlamp_timeout_seconds: 3\nlamp_is_on: true\n",
    "roles/lamp/tasks/main.yml": """
- name: Read the lamp
  ansible.builtin.command: lamp
  register: __lamp_read
  failed_when: false
- name: Write the password
  block:
    - name: Write it
      ansible.builtin.copy: {content: "{{ lamp_password }}", dest: /x}
      no_log: true
- name: Write the settings
  ansible.builtin.template: {src: lamp.j2, dest: /y}
  diff: false
  when: lamp_is_on | bool
- name: Write the other files
  host_files: {files: [{dest: /z, template: lamp.j2, secret: true}]}
- name: Install the lamp
  ansible.builtin.apt: {name: lamp, lock_timeout: 900}
- name: Install its plug
  host_packages: {name: plug}
""",
    "roles/lamp/tasks/preflight.yml": "[]\n",
    "roles/lamp/templates/lamp.j2": "{{ lamp_password }} {{ lamp_watts | int }}\n",
    "roles/lamp/handlers/main.yml": "- name: Restart the lamp\n",
    "roles/lamp/README.md": "",
    "roles/lamp/vars/main.yml": "__lamp_packages: [lamp, shade]\n",
    LAB_PACKAGES: "lamp\nplug\n",
    "playbooks/site.yml": "- tasks:\n    - ansible.builtin.import_role: {name: lamp, tasks_from: preflight}\n",
}
MAIN, DEFAULTS, META = "roles/lamp/tasks/main.yml", "roles/lamp/defaults/main.yml", "roles/lamp/meta/argument_specs.yml"
BREAKS: list[Break] = [
    (has_its_files, "roles/lamp/README.md", "", ""),
    (has_its_files, "roles/lamp/tasks/preflight.yml", "", ""),
    (specs_equal_defaults, DEFAULTS, "5", "6"),
    (specs_equal_defaults, DEFAULTS, "lamp_watts: 5\n", ""),
    (specs_equal_defaults, DEFAULTS, "lamp_watts: 5\n", "lamp_watts: 5\nlamp_more: 1\n"),
    (specs_equal_defaults, DEFAULTS, "lamp_watts: 5\n", "lamp_watts: 5\nlamp_password: x\n"),
    (specs_equal_defaults, DEFAULTS, "true", "1"),
    (entry_points_exist, META, "preflight:", "promote:"),
    (entry_points_exist, "playbooks/site.yml", "preflight", "promote"),
    (names_are_right, META, "lamp_watts", "watts"),
    (names_are_right, META, "lamp_watts", "lamp_Watts"),
    (units_are_named, META, "lamp_timeout_seconds", "lamp_timeout"),
    (units_are_named, META, "lamp_is_on", "lamp_not_off"),
    (switches_and_numbers_may_be_text, MAIN, "lamp_is_on | bool", "lamp_is_on"),
    (switches_and_numbers_may_be_text, MAIN, "lamp_is_on | bool", "not lamp_is_on | default(true) | bool"),
    (switches_and_numbers_may_be_text, "roles/lamp/templates/lamp.j2", " | int", " * 2"),
    (roles_stand_alone, "roles/lamp/meta/main.yml", "", "dependencies: [socket]\n"),
    (roles_stand_alone, "roles/lamp/templates/lamp.j2", "lamp_password", "groups['zones']"),
    (failures_are_not_hidden, MAIN, "  no_log: true", "  ignore_errors: true"),
    (failures_are_not_hidden, MAIN, "  register: __lamp_read\n", ""),
    (failures_are_not_hidden, MAIN, "  no_log: true", "  tags: [x]"),
    (secrets_are_not_shown, MAIN, "      no_log: true\n", ""),
    (secrets_are_not_shown, MAIN, "  diff: false\n", ""),
    (secrets_are_not_shown, MAIN, ", secret: true", ""),
    (packages_wait_for_other_installers, MAIN, ", lock_timeout: 900", ""),
    (the_lab_has_every_package, MAIN, "name: lamp,", "name: bulb,"),
    (the_lab_has_every_package, MAIN, "name: plug", "name: bulb"),
    (
        the_lab_has_every_package,
        MAIN,
        "name: lamp,",
        "name: \"{{ ['lamp'] + (['bulb'] if lamp_is_on | bool else []) }}\",",
    ),
    (the_lab_has_every_package, MAIN, "name: lamp,", 'name: "{{ __lamp_packages }}",'),
]


test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests(RULES, GOOD, BREAKS)


def test_there_are_roles():
    assert len(roles(ROOT)) >= 8
