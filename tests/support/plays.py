"""Run a single play on this machine."""

import json
from pathlib import Path
from typing import Any

import yaml

from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.role_sources import load, tasks

LOCAL = {"ansible_connection": "local", "ansible_python_interpreter": "{{ ansible_playbook_python }}"}
HERE = {"ansible_become": False, "ansible_python_interpreter": "{{ ansible_playbook_python }}"}


def entry_point(role: str, name: str) -> dict[str, Any]:
    """A task that runs one of a role's task files. It needs only the variables that the file uses."""
    return {"ansible.builtin.import_role": {"name": role, "tasks_from": name, "rolespec_validate": False}}


def task_file(name: str) -> dict[str, Any]:
    """A task that runs a file of playbooks/tasks."""
    return {"ansible.builtin.import_tasks": str(ROOT / f"playbooks/tasks/{name}.yml")}


def play_calling(file: str, role: str, name: str) -> dict[str, Any]:
    """The one play in `file` that calls this entry point, for a test of the play's own keywords and conditions."""

    def calls(task: dict[str, Any]) -> bool:
        used = task.get("ansible.builtin.import_role") or task.get("ansible.builtin.include_role") or {}
        return (used.get("name"), used.get("tasks_from", "main")) == (role, name)

    [found] = [play for play in load(ROOT / file) if any(map(calls, tasks(play.get("tasks"))))]
    return found


def run_play(
    place: Path, play: dict[str, Any] | str, *arguments: str | Path, hosts=None, variables=None, **options: Any
):
    """Write a playbook and an inventory into `place`, and run the playbook. `options` are passed on to `playbook()`.

    `play` is one play, by default for all hosts and without facts, or the text of a playbook. `hosts` maps names to
    host variables and defaults to localhost; `variables` apply to all of them. Every host is this machine.
    """
    (place / "play.yml").write_text(
        play if isinstance(play, str) else json.dumps([{"hosts": "all", "gather_facts": False} | play])
    )
    (place / "hosts.json").write_text(
        json.dumps({"all": {"hosts": hosts or {"localhost": {}}, "vars": LOCAL | (variables or {})}})
    )
    return playbook(place / "play.yml", "-i", place / "hosts.json", *arguments, **options)


def run(place, play, hosts, *arguments):
    """Run ``play`` with the project's roles or those in ``place``. Returns (exit code, output)."""
    (place / "hosts.json").write_text(
        json.dumps({"all": {"vars": LOCAL, "children": {play["hosts"]: {"hosts": hosts}}}})
    )
    (place / "play.yml").write_text(json.dumps([play | {"become": False, "gather_facts": False}]))
    done = playbook("-i", place / "hosts.json", place / "play.yml", *arguments)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def play(place: Path, what: dict[str, Any], inventory: Path, **given: Any) -> None:
    (place / "group_vars").symlink_to(ROOT / "playbooks/group_vars")
    (place / "play.yml").write_text(yaml.safe_dump([what]))
    done = playbook(place / "play.yml", "-i", inventory, "-e", json.dumps(HERE | given))
    assert done.returncode == 0, done.stdout + done.stderr
    assert "group definition" not in done.stdout + done.stderr, (
        "Ansible parsed an unrelated file as part of the inventory"
    )
