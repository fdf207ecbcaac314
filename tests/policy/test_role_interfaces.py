"""Roles are used through their inputs (meta/argument_specs.yml) and outputs (meta/outputs.yml), and include each other
one way.
"""

import functools
import graphlib
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import jinja2

from tests.policy.rules import Break, rule_tests
from tests.support.role_sources import load, role_tasks, roles, specs, strings, tasks, templates

#: A use of hostvars, and the variable that is read from it, if the expression names one.
HOSTVARS = re.compile(r"\bhostvars\b(?:(?:,\s*\[?|\)\s*\|\s*(?:\w+attr\(|map\(attribute=))'(\w+))?")
#: What roles may read from other hosts besides their own variables, outputs and connection settings. "" is an unnamed
#: variable.
OTHER_HOSTS_VARIABLES = {
    ("evidence", "app_api_tokens"),  # the check for a stale checkout compares the tokens of all hosts
    ("membership", "upkeep_names_seconds"),  # a leaving host is no longer in the inventory, so it borrows the value
    ("network", ""),  # connection settings
    ("verify", ""),  # its own results
}


def mapping(path: Path) -> dict[str, Any]:
    return (load(path) or {}) if path.is_file() else {}


def outputs(role: Path) -> dict[str, dict[str, str]]:
    return mapping(role / "meta/outputs.yml")


def included(task: dict[str, Any], kind: str) -> Any:
    return task.get(f"ansible.builtin.import_{kind}") or task.get(f"ansible.builtin.include_{kind}") or {}


def facts(listed: Iterable[dict[str, Any]]) -> set[str]:
    """The variables that the tasks leave behind."""
    return {
        name for task in listed for name in (task.get("register"), *task.get("ansible.builtin.set_fact", ())) if name
    }


def local_variables(task: dict[str, Any]) -> set[str]:
    return {
        *task.get("vars", ()),
        *(name for key, name in task.get("loop_control", {}).items() if key.endswith("_var")),
    }


def entry_point_tasks(role: Path, file: str) -> Iterator[dict[str, Any]]:
    for task in tasks(load(path) if (path := role / "tasks" / file).is_file() else []):
        yield task
        if (other := included(task, "tasks")) and other != file:
            yield from entry_point_tasks(role, other if isinstance(other, str) else other["file"])


@functools.cache
def set_by_plays(root: Path) -> set[str]:
    names: set[str] = set()
    for path in [*root.glob("playbooks/**/*.yml"), *root.glob("runbooks/**/*.yml")]:
        if isinstance(document := load(path) or {}, dict):
            names |= document.keys()
        else:
            sections = [play.get(key) for play in document for key in ("pre_tasks", "tasks", "post_tasks")]
            steps = [task for section in (document, *sections) for task in tasks(section)]
            names |= facts(steps).union(*map(local_variables, steps))
    return names


def private_variables_stay_in_their_role(root: Path) -> list[str]:
    names = sorted((role.name for role in roles(root)), key=len, reverse=True)  # restore_region before restore
    return [
        f"{path.relative_to(root)}: {variable} is private to role {owner}; declare an output in its meta/outputs.yml"
        for place in ("roles", "playbooks", "runbooks", "inventories")
        for path in (root / place).rglob("*")
        if path.suffix in (".yml", ".j2")
        for variable, owner in re.findall(rf"\b(__({'|'.join(names)})_\w*)", path.read_text())
        if not path.is_relative_to(root / "roles" / owner)
    ]


def private_variables_are_set_and_read(root: Path) -> list[str]:
    library = [path.read_text() for path in root.glob("lib/**/*.py")]
    violations = []
    for role in roles(root):
        files = [load(path) for folder in ("tasks", "handlers") for path in role.glob(f"{folder}/*.yml")]
        steps, variables = [task for file in files for task in tasks(file)], mapping(role / "vars/main.yml")
        written = facts(steps).union(
            variables, *map(local_variables, steps), *(task.get("ansible.builtin.add_host", ()) for task in steps)
        )
        texts = [
            text for key, text in strings([files, variables, mapping(role / "defaults/main.yml")]) if key != "register"
        ]
        texts += [path.read_text() for path in role.rglob("*.j2")]
        read = set(re.findall(rf"__{role.name}_\w+", " ".join(texts)))
        unread = {
            name for name in written - read if name.startswith("__") and not any(name in source for source in library)
        }
        violations += [f"{name} is read and never set" for name in read - written] + [
            f"{name} is set and never read" for name in unread
        ]
    return violations


def public_variables_exist(root: Path) -> list[str]:
    """A name with a role's prefix is an input, an output or a play's variable.

    `default()` would hide a misspelt one.
    """
    known = set_by_plays(root).union(*map(specs, roles(root)), *map(outputs, roles(root)))
    prefixed = re.compile(rf"\b(?:{'|'.join(role.name for role in roles(root))})_\w+")
    violations = []
    for file, text in templates(root, messages=True):
        if unknown := set(prefixed.findall(text)) - known:
            names = [*jinja2.Environment(autoescape=True).parse(text).find_all(jinja2.nodes.Name)]
            read = {node.name for node in names} - {node.name for node in names if node.ctx != "load"} | set(
                HOSTVARS.findall(text)
            )
            violations += [f"{file}: {name} is not declared" for name in unknown & read]
    return violations


def roles_set_only_what_is_declared(root: Path) -> list[str]:
    """A role sets its private variables, its outputs, and the inputs of a role that it includes."""
    violations = []
    for role in roles(root):
        steps = [task for _, task in role_tasks(role)]
        names = facts(steps).union(mapping(role / "vars/main.yml")) - outputs(role).keys()
        for task in steps:
            if passed := set(task.get("vars", ())) - {"ansible_become"}:
                other = role.with_name(included(task, "role").get("name", "none"))
                names |= passed.difference(specs(other) if other.is_dir() else ())
        violations += [
            f"{role.name}: {name} is neither a snake_case __{role.name}_ name nor declared in meta/outputs.yml"
            for name in names
            if not re.fullmatch(rf"__{role.name}_[a-z_0-9]+", name)
        ]
    return violations


def outputs_are_set_by_their_entry_point(root: Path) -> list[str]:
    """Nothing else may use an output's name, because a fact silently overrides inputs and play variables."""
    taken = set_by_plays(root).union(*map(specs, roles(root)))
    violations = []
    for role in roles(root):
        for name, output in outputs(role).items():
            steps = [*entry_point_tasks(role, f"{output['from']}.yml")]
            if not steps or name not in facts(steps).union(mapping(role / "vars/main.yml")):
                violations.append(f"{role.name}: {output['from']} does not set {name}")
            if name in taken or not re.fullmatch(rf"{role.name}_[a-z_0-9]+", name):
                violations.append(
                    f"{role.name}: output {name} needs a snake_case {role.name}_ name that no input or play uses"
                )
            if output.keys() - {"type"} != {"from", "description"}:
                violations.append(
                    f"{role.name}: output {name} has the keys {list(output)}; quote a description that has a comma"
                )
    return violations


def includes_have_no_cycle(root: Path) -> list[str]:
    graph = {role.name: {included(task, "role").get("name") for _, task in role_tasks(role)} for role in roles(root)}
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        return [" includes ".join(reversed(error.args[1]))]
    return []


def other_hosts_are_read_through_interfaces(root: Path) -> list[str]:
    public = {name for role in roles(root) for name in outputs(role)}
    violations = []
    for file, text in templates(root, messages=True):
        place, role, *_ = file.split("/")
        for name in HOSTVARS.findall(text) if place == "roles" else ():
            if not (
                name in public
                or name.startswith(("ansible_", f"{role}_", f"__{role}_"))
                or (role, name) in OTHER_HOSTS_VARIABLES
            ):
                violations.append(
                    f"{file}: reads {name or 'unnamed variables'} from other hosts; take an input instead"
                )
    return violations


MAIN, READ, OUTPUTS, SITE = (
    "roles/lamp/tasks/main.yml",
    "roles/lamp/tasks/read.yml",
    "roles/lamp/meta/outputs.yml",
    "runbooks/light.yml",
)
POST = "roles/lamp_post/tasks/main.yml"
GOOD = {
    "roles/lamp/meta/argument_specs.yml": "argument_specs: {main: {options: {lamp_watts: {}}}}",
    OUTPUTS: "lamp_state: {from: main, description: On or off.}",
    MAIN: "- ansible.builtin.import_tasks: read.yml",
    READ: """
- {ansible.builtin.command: "lamp {{ lamp_watts }}", register: __lamp_read}
- ansible.builtin.set_fact: {lamp_state: "{{ __lamp_read.stdout }}"}
""",
    "roles/lamp_post/meta/argument_specs.yml": "argument_specs: {main: {}}",
    POST: """
- {ansible.builtin.import_role: {name: lamp}, vars: {lamp_watts: 5}}
- when: ansible_play_hosts | map('extract', hostvars, 'lamp_state') is all
""",
    SITE: "- tasks: [{ansible.builtin.debug: {msg: '{{ lamp_state }}'}, vars: {colour: red}}]",
}
BREAKS: list[Break] = [
    (private_variables_stay_in_their_role, SITE, "lamp_state", "__lamp_read"),
    (private_variables_stay_in_their_role, SITE, "colour", "__lamp_read"),
    (private_variables_stay_in_their_role, POST, "lamp_state", "__lamp_read"),
    (private_variables_stay_in_their_role, READ, "lamp_watts", "__lamp_post_height"),
    (private_variables_are_set_and_read, READ, "lamp_watts", "__lamp_watts"),
    (private_variables_are_set_and_read, READ, "__lamp_read.stdout", "1"),
    (private_variables_are_set_and_read, "roles/lamp/templates/lamp.j2", "", "{{ __lamp_red }}"),
    (public_variables_exist, SITE, "lamp_state", "lamp_status | default(0)"),
    (public_variables_exist, POST, "lamp_state", "lamp_status"),
    (roles_set_only_what_is_declared, OUTPUTS, "", ""),
    (roles_set_only_what_is_declared, READ, "__lamp_read", "lamp_read"),
    (roles_set_only_what_is_declared, "roles/lamp/vars/main.yml", "", "lamp_volts: 5"),
    (roles_set_only_what_is_declared, POST, "lamp_watts", "lamp_volts"),
    (outputs_are_set_by_their_entry_point, READ, "lamp_state", "__lamp_state"),
    (outputs_are_set_by_their_entry_point, MAIN, "", "- name: Nothing"),
    (outputs_are_set_by_their_entry_point, SITE, "colour", "lamp_state"),
    (outputs_are_set_by_their_entry_point, "roles/lamp/meta/argument_specs.yml", "lamp_watts", "lamp_state"),
    (outputs_are_set_by_their_entry_point, OUTPUTS, "On or", "On, or"),
    (includes_have_no_cycle, MAIN, "", "- block: [{ansible.builtin.include_role: {name: lamp_post}}]"),
    (other_hosts_are_read_through_interfaces, POST, "lamp_state", "lamp_watts"),
    (other_hosts_are_read_through_interfaces, POST, ", 'lamp_state')", ") | map(attribute='address')"),
    (other_hosts_are_read_through_interfaces, POST, ", 'lamp_state'", ""),
]
RULES = list(dict.fromkeys(rule for rule, *_ in BREAKS))

test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests(RULES, GOOD, BREAKS)
