"""Every task file is in use. Tests run these files directly, so they would not notice a lost import."""

import re
from fnmatch import fnmatchcase
from pathlib import Path

from tests.policy.rules import Break, rule_tests
from tests.support.role_sources import load, roles, strings

IMPORTS = {"ansible.builtin.import_tasks", "ansible.builtin.include_tasks", "file"}
#: Entry points without an argument spec: two rollback steps, and two aliases that are kept for users' plays.
WITHOUT_SPEC = {"drill": {"rolled_back.yml"}, "region": {"still_standby.yml", "answers.yml", "reached.yml"}}


def task_files_are_used(root: Path) -> list[str]:
    violations = []
    for owner in [root / "playbooks", root / "runbooks", *roles(root)]:
        documents = [load(path) for folder in ("", "tasks/", "handlers/") for path in owner.glob(f"{folder}*.yml")]
        used = {Path(re.sub(r"\{\{.*?\}\}", "*", text)).name for key, text in strings(documents) if key in IMPORTS}
        used |= WITHOUT_SPEC.get(owner.name, set())
        if (specs := owner / "meta/argument_specs.yml").is_file():
            used |= {f"{name}.yml" for name in load(specs)["argument_specs"]}
        violations += [
            f"{path.relative_to(root)} is neither imported nor an entry point"
            for path in sorted(owner.glob("tasks/*.yml"))
            if not any(fnmatchcase(path.name, pattern) for pattern in used)
        ]
    return violations


GOOD = {
    "playbooks/site.yml": "- tasks: [{ansible.builtin.import_tasks: tasks/check.yml}]",
    "playbooks/tasks/check.yml": "[]",
    "roles/lamp/meta/argument_specs.yml": "argument_specs: {main: {}}",
    "roles/lamp/tasks/main.yml": "- ansible.builtin.include_tasks: '{{ lamp_kind }}_install.yml'",
    "roles/lamp/tasks/led_install.yml": "[]",
}
BREAKS: list[Break] = [
    (task_files_are_used, "playbooks/site.yml", "", "- tasks: []"),
    (task_files_are_used, "roles/lamp/tasks/led_remove.yml", "", "[]"),
]

test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests([task_files_are_used], GOOD, BREAKS)
