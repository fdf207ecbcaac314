"""Steps for the control machine must run locally, although inventory variables override `connection` and `become`.

A step either targets `localhost`, whose variables plugins/vars/control_machine.py pins, or pins the same variables
itself.
"""

import configparser
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.policy.rules import break_tree
from tests.support import ROOT
from tests.support.role_sources import load, tasks

PINNED = {
    "ansible_connection": "local",
    "ansible_become": False,
    "ansible_python_interpreter": "{{ ansible_playbook_python }}",
}


def steps(root: Path) -> Iterator[tuple[Path, dict[str, Any]]]:
    """Every play, block, task and handler."""
    for pattern in ("*books/*.yml", "*books/tasks/*.yml", "roles/*/tasks/*.yml", "roles/*/handlers/*.yml"):
        for path in sorted(root.glob(pattern)):
            for step in tasks(load(path)):
                yield path, step
                for part in ("pre_tasks", "tasks", "post_tasks", "handlers"):
                    yield from ((path, task) for task in tasks(step.get(part)))


def local_steps_stay_local(root: Path) -> list[str]:
    settings = configparser.ConfigParser(interpolation=None)
    settings.read(root / "ansible.cfg")
    violations = (
        []
        if settings["defaults"].get("vars_plugins") == "plugins/vars"
        else ["ansible.cfg: vars_plugins is not plugins/vars"]
    )
    for path, step in steps(root):
        where, given = f"{path.relative_to(root)}: {step.get('name')}", step.get("vars") or {}
        local = "local" in (step.get("connection"), given.get("ansible_connection"))
        if (
            local
            and "localhost" not in (step.get("hosts"), step.get("delegate_to"))
            and not PINNED.items() <= given.items()
        ):
            violations.append(f"{where}: runs locally for other hosts, and needs the vars {PINNED}")
        if "local_action" in step or step.get("delegate_to") in ("127.0.0.1", "::1"):
            violations.append(f"{where}: write delegate_to: localhost")
    return violations


GOOD = {
    "ansible.cfg": "[defaults]\nvars_plugins = plugins/vars\n",
    "roles/lamp/tasks/main.yml": "- block: [{ansible.builtin.ping: {}, delegate_to: localhost}]\n",
    "runbooks/look.yml": "- {hosts: localhost, connection: local, tasks: [{ansible.builtin.ping: {}}]}\n",
    "playbooks/ca.yml": f"- {{hosts: zones, connection: local, vars: {PINNED}}}\n",
}


def test_project_passes():
    assert local_steps_stay_local(ROOT) == []


def test_valid_tree_passes(tree):
    assert local_steps_stay_local(tree(GOOD)) == []


@pytest.mark.parametrize(
    ("name", "old", "new"),
    [
        ("ansible.cfg", "vars_plugins", "lookup_plugins"),
        ("playbooks/ca.yml", "'ansible_connection': 'local', ", ""),
        ("playbooks/ca.yml", "'ansible_become': False, ", ""),
        ("runbooks/look.yml", "hosts: localhost", "hosts: zones"),
        ("runbooks/look.yml", "ping: {}", "ping: {}, delegate_to: 127.0.0.1"),
        ("roles/lamp/tasks/main.yml", "delegate_to: localhost", "connection: local"),
    ],
)
def test_broken_tree_fails(name, old, new, tree):
    assert local_steps_stay_local(break_tree(tree(GOOD), name, old, new)) != []
