"""Ansible warns the operator about a duplicate key if a mapping overrides a merged one. yamllint allows that."""

from collections import Counter
from pathlib import Path

import yaml

from tests.policy.rules import rule_tests


def duplicate_keys(text: str) -> list[str]:
    found = []

    class Loader(yaml.CSafeLoader):
        def flatten_mapping(self, node):
            super().flatten_mapping(node)
            found.extend(name for name, count in Counter(key.value for key, _ in node.value).items() if count > 1)

    Loader(text).get_single_data()
    return found


def no_merged_key_is_overridden(root: Path) -> list[str]:
    return [
        f"{path.relative_to(root)}: {key} overrides a merged key"
        for directory in ("roles", "playbooks", "runbooks", "inventories")
        for path in sorted((root / directory).rglob("*.yml"))
        if "<<:" in (text := path.read_text())
        for key in duplicate_keys(text)
    ]


VARS = "roles/lamp/vars/main.yml"
test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests(
    [no_merged_key_is_overridden],
    {VARS: "{desk: &desk {watts: 5}, floor: {<<: *desk, height: 2}}"},
    [(no_merged_key_is_overridden, VARS, "height", "watts")],
)
