"""Structure rules for playbooks, which describe a desired state, and runbooks, which follow a fixed sequence of
phases.
"""

import re
from pathlib import Path
from typing import Any

from tests.policy.rules import Break, rule_tests
from tests.support import ROOT
from tests.support.role_sources import load, located_plays, role_tasks, roles, runbook_plays, runbooks, tasks

PHASES = ["Open", "Preflight", "Confirm", "Prepare", "Switch", "Verify", "Release", "Close"]
HEADER = ["When to use", "When not to use", "Impact", "Duration", "Rollback", "Command"]


def playbooks(root: Path) -> list[Path]:
    return sorted((root / "playbooks").glob("*.yml"))


def site_only_imports(root: Path) -> list[str]:
    violations = []
    for play in load(root / "playbooks/site.yml"):
        if set(play) != {"name", "ansible.builtin.import_playbook"}:
            violations.append(f"site.yml: {play.get('name')!r} does more than import a playbook")
        elif not (root / "playbooks" / play["ansible.builtin.import_playbook"]).is_file():
            violations.append(f"site.yml: {play['ansible.builtin.import_playbook']} does not exist")
    return violations


def plays_have_tags(root: Path) -> list[str]:
    violations = []
    for path in playbooks(root):
        for play in load(path):
            if "ansible.builtin.import_playbook" in play:
                continue
            listed = [role for role in play.get("roles", []) if not (isinstance(role, dict) and role.get("tags"))]
            if not play.get("tags") and (listed or not play.get("roles")):
                violations.append(f"{path.name}: {play.get('name')!r} has no tags")
            violations += [
                f"{path.name}: the task {task.get('name')!r} has tags"
                for task in play.get("tasks", [])
                if "tags" in task
            ]
    return violations


def titles(plays: list[dict[str, Any]]) -> list[str]:
    """The names of plays and their top-level blocks, in order. These carry a runbook's phase titles."""
    found = []
    for play in plays:
        found.append(str(play.get("name", "")))
        for task in play.get("tasks", []):
            if "block" in task:
                found.append(str(task.get("name", "")))
                found += [str(inner.get("name", "")) for inner in task.get("always", []) if "block" in inner]
    return found


def runbooks_have_their_phases(root: Path) -> list[str]:
    """Phases are named `<number> <title>`, as in runbooks/README.md. An empty phase is omitted."""
    violations = []
    for path in runbooks(root):
        found = [match for title in titles(runbook_plays(path)) if (match := re.match(r"(\d+)\.? (\w+)", title))]
        numbers = [int(match[1]) for match in found]
        for match in found:
            if match[2] not in PHASES or PHASES.index(match[2]) + 1 != int(match[1]):
                violations.append(
                    f"{path.name}: {match[0]!r} is no phase; they are "
                    + ", ".join(f"{n} {p}" for n, p in enumerate(PHASES, 1))
                )
        names = [play.get("name") for play in runbook_plays(path)]
        violations += [f"{path.name}: several plays are named {name!r}" for name in set(names) if names.count(name) > 1]
        if numbers != sorted(numbers):
            violations.append(f"{path.name}: the phases are out of order: {numbers}")
        for needed in ("Open", "Preflight", "Verify", "Close"):
            if needed not in [match[2] for match in found]:
                violations.append(f"{path.name}: there is no phase {needed}")
    return violations


def runbooks_begin_with_their_arguments(root: Path) -> list[str]:
    """The first play validates the arguments without contacting a host.

    No group, argument, tag or missing plugin may bypass it.
    """
    violations = []
    for path in runbooks(root):
        first = load(path)[0]
        task = (first.get("tasks") or [{}])[0]
        if (
            task.get("ansible.builtin.import_role") != {"name": "evidence", "tasks_from": "arguments"}
            or task.get("run_once") is not True
        ):
            violations.append(
                f"{path.name}: does not begin with role evidence, tasks_from: arguments, and run_once: true"
            )
        if "runbook_arguments" not in first.get("vars", {}):
            violations.append(f"{path.name}: the first play does not declare runbook_arguments")
        if (first.get("hosts"), first.get("any_errors_fatal"), first.get("tags")) != ("all", True, "always"):
            violations.append(
                f"{path.name}: the first play is not for hosts: all, with any_errors_fatal: true and tags: always"
            )
    return violations


def phases_of_one_play_end_together(root: Path) -> list[str]:
    """The gate acts only between plays.

    Within a play, only any_errors_fatal stops the other hosts from starting the next phase.
    """
    violations = []
    for path in runbooks(root):
        for play in runbook_plays(path):
            inside = [title for title in titles([play]) if re.match(r"\d+\.? \w+", title)]
            if len(inside) > 1 and play.get("any_errors_fatal") is not True:
                violations.append(f"{path.name}: {', '.join(inside)} stand in one play without any_errors_fatal: true")
    return violations


def runbooks_leave_evidence(root: Path) -> list[str]:
    """The Open and Close phases must use role evidence, as must Confirm if a Switch follows."""
    violations = []
    for path in runbooks(root):
        plays, entered = runbook_plays(path), []
        for play in plays:
            for task in tasks(play.get("tasks")):
                used = task.get("ansible.builtin.import_role") or {}
                if used.get("name") == "evidence":
                    entered.append(used.get("tasks_from", "main"))
        steps = [step for play in plays for step in (play, *tasks(play.get("tasks")))]
        switches = any(str(step.get("name")).startswith("5 Switch") for step in steps)
        needed = ["open", "close"] + (["confirm"] if switches else [])
        violations += [
            f"{path.name}: does not import role evidence, tasks_from: {verb}" for verb in needed if verb not in entered
        ]
    return violations


def runbooks_have_their_header(root: Path) -> list[str]:
    violations = []
    for path in runbooks(root):
        text = path.read_text()
        header = "".join(line for line in text.splitlines(keepends=True) if line.startswith("#"))
        violations += [
            f"{path.name}: the header has no '{part}:'"
            for part in HEADER
            if not re.search(rf"^# {part}: \S", header, re.M)
        ]
        inverse = re.search(r"^# Rollback: (\S+\.yml)", header, re.M)
        if not inverse or not ((root / "runbooks" / inverse[1]).is_file() or (root / inverse[1]).is_file()):
            violations.append(
                f"{path.name}: the inverse is no file in runbooks/ and none from the top (such as playbooks/site.yml)"
            )
        if f"holdfast-deploy run {path.stem} -i " not in header:
            violations.append(f"{path.name}: the header has no command that runs this file")
    return violations


def runbooks_read_what_is_set(root: Path) -> list[str]:
    """A role's variables go out of scope with the play that imports it, so later plays may only use its facts."""
    facts, violations = set(), []
    for task in (task for role in roles(root) for _, task in role_tasks(role)):
        facts |= {*(task.get("ansible.builtin.set_fact") or {}), task.get("register")}
    for path in runbooks(root):
        for play in runbook_plays(path):
            inside = list(tasks(play.get("tasks")))
            given = {name for task in inside for name in (*(task.get("vars") or {}), task.get("register"))}
            used = {(task.get("ansible.builtin.import_role") or {}).get("name") for task in inside} - {None}
            own = {
                name
                for role in used
                if (kept := root / f"roles/{role}/vars/main.yml").is_file()
                for name in load(kept) or {}
            }
            named = set(re.findall(r"\b__[a-z]\w*", str(play.get("tasks"))))
            violations += [
                f"{path.name}: nothing has set {name} in {play.get('name')!r}"
                for name in sorted(named - facts - given - own)
            ]
    return violations


def imported_plays_are_used(root: Path) -> list[str]:
    """The other rules see the plays in runbooks/_*.yml only through the runbook that imports them."""
    used = {file for path in runbooks(root) for file, _, _ in located_plays(path)}
    return [f"{path.name}: no runbook imports it" for path in sorted(root.glob("runbooks/_*.yml")) if path not in used]


RULES = [
    imported_plays_are_used,
    site_only_imports,
    plays_have_tags,
    runbooks_have_their_phases,
    runbooks_begin_with_their_arguments,
    phases_of_one_play_end_together,
    runbooks_leave_evidence,
    runbooks_have_their_header,
    runbooks_read_what_is_set,
]

GOOD = {
    "roles/lamp/tasks/main.yml": "- ansible.builtin.set_fact: {__lamp_plan: off}\n",
    "roles/lamp/vars/main.yml": "__lamp_words: off\n",
    "playbooks/site.yml": "- name: Import the zones\n  ansible.builtin.import_playbook: zones.yml\n",
    "playbooks/zones.yml": "- name: Every zone answers\n  hosts: zones\n  roles:\n    - {role: lamp, tags: [lamp]}\n",
    "runbooks/_rehearse.yml": """- name: 1 Open the rehearsal
  hosts: zones
  any_errors_fatal: true
  tasks:
    - name: 2 Preflight the rehearsal
      block: [{ansible.builtin.debug: {var: __lamp_plan}}]
""",
    "runbooks/close.yml": """# Close a zone.
# When to use: a zone misbehaves.
# When not to use: a second zone is away.
# Impact: nothing.
# Duration: 1 minute.
# Rollback: open.yml
# Command: holdfast-deploy run close -i inventories/lab
- name: 1 Open
  hosts: all
  any_errors_fatal: true
  tags: always
  vars: {runbook_arguments: {}}
  tasks:
    - ansible.builtin.import_role: {name: evidence, tasks_from: arguments}
      run_once: true
- name: 1 Open the run
  hosts: zones
  tasks:
    - ansible.builtin.import_role: {name: evidence, tasks_from: open}
- name: Rehearse
  ansible.builtin.import_playbook: _rehearse.yml
- name: 2 Preflight
  hosts: zones
- name: 3 Confirm
  hosts: zones
  tasks:
    - ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars: {evidence_plan: "{{ __lamp_plan }}"}
- name: The zone is closed
  hosts: zones
  any_errors_fatal: true
  tasks:
    - name: 4 Prepare
      block: []
    - name: 5 Switch
      block: []
      always:
        - name: 6 Verify
          block: []
- name: 8 Close
  hosts: zones
  tasks:
    - ansible.builtin.import_role: {name: evidence, tasks_from: close}
""",
}
GOOD["runbooks/open.yml"] = (
    GOOD["runbooks/close.yml"].replace("run close", "run open").replace("open.yml\n#", "close.yml\n#")
)
BREAKS: list[Break] = [
    (site_only_imports, "playbooks/site.yml", "zones.yml", "nothing.yml"),
    (site_only_imports, "playbooks/site.yml", "ansible.builtin.import_playbook: zones.yml", "hosts: all"),
    (plays_have_tags, "playbooks/zones.yml", ", tags: [lamp]", ""),
    (runbooks_have_their_phases, "runbooks/close.yml", "5 Switch", "5 Cutover"),
    (runbooks_have_their_phases, "runbooks/close.yml", "5 Switch", "4 Switch"),
    (runbooks_have_their_phases, "runbooks/close.yml", "1 Open the run", "1 Open"),
    (runbooks_have_their_phases, "runbooks/close.yml", "6 Verify", "2 Preflight"),
    (runbooks_have_their_phases, "runbooks/close.yml", "- name: 8 Close\n", "- name: The end\n"),
    (runbooks_begin_with_their_arguments, "runbooks/close.yml", "tasks_from: arguments", "tasks_from: preflight"),
    (runbooks_begin_with_their_arguments, "runbooks/close.yml", "      run_once: true\n", ""),
    (runbooks_begin_with_their_arguments, "runbooks/close.yml", "hosts: all", "hosts: zones"),
    (runbooks_begin_with_their_arguments, "runbooks/close.yml", "  tags: always\n", ""),
    (runbooks_begin_with_their_arguments, "runbooks/close.yml", "runbook_arguments", "arguments"),
    (
        phases_of_one_play_end_together,
        "runbooks/close.yml",
        "hosts: zones\n  any_errors_fatal: true\n",
        "hosts: zones\n",
    ),
    (runbooks_leave_evidence, "runbooks/close.yml", "tasks_from: open", "tasks_from: preflight"),
    (runbooks_leave_evidence, "runbooks/close.yml", "tasks_from: close", "tasks_from: record"),
    (runbooks_leave_evidence, "runbooks/close.yml", "tasks_from: confirm", "tasks_from: record"),
    (runbooks_have_their_header, "runbooks/close.yml", "# Impact: nothing.\n", ""),
    (runbooks_have_their_header, "runbooks/close.yml", "Rollback: open.yml", "Rollback: none"),
    (runbooks_have_their_header, "runbooks/open.yml", "", ""),
    (runbooks_have_their_header, "runbooks/close.yml", "holdfast-deploy run close", "see above"),
    (runbooks_read_what_is_set, "runbooks/close.yml", "__lamp_plan", "__lamp_words"),
    (imported_plays_are_used, "runbooks/_unused.yml", "", "[]"),
    (runbooks_have_their_phases, "runbooks/_rehearse.yml", "2 Preflight", "4 Prepare"),
    (runbooks_have_their_phases, "runbooks/_rehearse.yml", "1 Open the rehearsal", "1 Open the run"),
    (phases_of_one_play_end_together, "runbooks/_rehearse.yml", "  any_errors_fatal: true\n", ""),
    (runbooks_read_what_is_set, "runbooks/_rehearse.yml", "__lamp_plan", "__lamp_words"),
]


test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests(RULES, GOOD, BREAKS)


def test_there_are_playbooks():
    assert (ROOT / "playbooks/site.yml") in playbooks(ROOT)
    assert len(playbooks(ROOT)) > 1
