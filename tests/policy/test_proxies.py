"""Requests to Holdfast's hosts must set use_proxy: false.

Ansible obeys https_proxy, and Python ignores CIDR ranges in no_proxy.
"""

from pathlib import Path

from tests.support import ROOT
from tests.support.role_sources import role_tasks, roles


def requests_use_no_proxy(root: Path) -> list[str]:
    return [
        f"{role.name}/{path.name}: {task['name']}: has no use_proxy: false"
        for role in roles(root)
        for path, task in role_tasks(role)
        if "ansible.builtin.uri" in task and task["ansible.builtin.uri"].get("use_proxy") is not False
    ]


def test_project_passes():
    assert requests_use_no_proxy(ROOT) == []


def test_broken_tree_fails(tree):
    assert (
        requests_use_no_proxy(tree({"roles/lamp/tasks/main.yml": "- {name: Ask, ansible.builtin.uri: {url: x}}"})) != []
    )
