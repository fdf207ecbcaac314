"""The deployment's Python has one home, lib/holdfast_ops, which commands and Ansible plugins reach through one
bootstrap.
"""

import re
from pathlib import Path

import pytest

from tests.policy.rules import Break, rule_tests
from tests.support import ROOT
from tests.support.role_sources import roles

ANSIBLE = ("playbooks", "plugins", "roles", "runbooks")
EVERYWHERE = ("bin", "cli", "lib", *ANSIBLE)
#: Ansible reads these directories only next to a playbook, so playbooks/ and runbooks/ both need them.
LINKS = {"playbooks/callback_plugins", "runbooks/callback_plugins", "runbooks/group_vars"}
IMPORT = r"^ *(from|import) "
TYPES_ONLY = r"(?m)^if TYPE_CHECKING:.*\n(    .*\n)+"


def grep(root: Path, directories: tuple[str, ...], pattern: str, ignore: str = "") -> list[str]:
    files = [
        path
        for name in directories
        for path in root.glob(f"{name}/**/*")
        if path.is_file() and path.suffix in ("", ".py", ".yml")
    ]
    texts = {path: re.sub(ignore, "", path.read_text()) if ignore else path.read_text() for path in files}
    return [str(path.relative_to(root)) for path, text in texts.items() if re.search(pattern, text, re.M)]


def imports_run_one_way(root: Path) -> list[str]:
    return [
        *grep(root, ("lib", *ANSIBLE), IMPORT + "(holdfast_cli|control_container)"),
        *grep(root, ("app/src", "client/src"), IMPORT + r"holdfast_(ops|cli)\b"),
        *grep(root, ("roles/*/library", "roles/*/module_utils"), IMPORT + r"holdfast(_ops)?\b", ignore=TYPES_ONLY),
    ]


def only_the_bootstrap_edits_the_import_path(root: Path) -> list[str]:
    return [name for name in grep(root, EVERYWHERE, r"\bsys\.path\b|\baddsitedir\b") if name != "lib/bootstrap.py"]


def plugins_run_the_bootstrap(root: Path) -> list[str]:
    """Without it, a plugin works only if Ansible happens to load another one first."""
    ours = IMPORT + "(holdfast|ansible_patches)"
    return [
        name
        for name in grep(root, ("plugins", "playbooks/action_plugins", "roles/*/*_plugins"), ours)
        if not name.startswith("plugins/ansible_patches/")
        and f"parents[{name.count('/')}]}}/lib/bootstrap.py"
        not in re.split(ours, (root / name).read_text(), flags=re.M)[0]
    ]


def roles_get_their_filters_from_common(root: Path) -> list[str]:
    dependent = grep(root, ("roles/*/meta",), r"^dependencies: \[_common\]")
    return [
        role.name
        for role in roles(root)
        if f"roles/{role.name}/meta/main.yml" not in dependent or any(role.glob("filter_plugins/*.py"))
    ]


def quorum_is_defined_by_the_service(root: Path) -> list[str]:
    """Import holdfast.nodes.guard.VOTING and holdfast.nodes.status.majority instead."""
    return grep(
        root, EVERYWHERE, r"""member['"], ['"]promoted|// 2\)? \+ 1|\b2 \* len\(\w+\) [<>]|len\(\w+\) \* 2 [<>]"""
    )


GOOD = {
    "lib/bootstrap.py": "sys.path[:0] = []\n",
    "lib/holdfast_ops/plan.py": "from holdfast.nodes.status import majority\nneeded = majority(count)\n",
    "plugins/lookup/plan.py": 'run_path(f"{here.parents[2]}/lib/bootstrap.py")\nfrom holdfast_ops import plan\n',
    "roles/lamp/library/lamp.py": "if TYPE_CHECKING:\n    from holdfast.plan import Plan\n",
    "roles/lamp/meta/main.yml": "dependencies: [_common]\n",
}
BREAKS: list[Break] = [
    (imports_run_one_way, "lib/holdfast_ops/late.py", "", "def f():\n    import holdfast_cli.progress\n"),
    (imports_run_one_way, "plugins/lookup/plan.py", "holdfast_ops", "holdfast_cli"),
    # hosts do not have the library
    (imports_run_one_way, "roles/lamp/library/lamp.py", "", "from holdfast_ops import plan\n"),
    (imports_run_one_way, "roles/lamp/library/lamp.py", "TYPE_CHECKING", "True"),
    (only_the_bootstrap_edits_the_import_path, "bin/tool", "", "sys.path.insert(0, 'cli')\n"),
    (plugins_run_the_bootstrap, "plugins/lookup/plan.py", "parents[2]", "parents[3]"),
    (plugins_run_the_bootstrap, "plugins/lookup/plan.py", "run_path", "import holdfast_ops\nrun_path"),
    (plugins_run_the_bootstrap, "roles/lamp/action_plugins/lamp.py", "", "from holdfast_ops import plan\n"),
    (roles_get_their_filters_from_common, "roles/lamp/meta/main.yml", "", ""),
    (roles_get_their_filters_from_common, "roles/lamp/filter_plugins/lamp.py", "", "class FilterModule: ...\n"),
    (quorum_is_defined_by_the_service, "lib/holdfast_ops/plan.py", "majority(count)", "count // 2 + 1"),
    (quorum_is_defined_by_the_service, "roles/lamp/vars/main.yml", "", "votes: state in ['member', 'promoted']\n"),
]
test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests(
    [*dict.fromkeys(rule for rule, *_ in BREAKS)], GOOD, BREAKS
)


def symlinks(root: Path) -> set[str]:
    return {
        str(path.relative_to(root)) for name in EVERYWHERE for path in (root / name).rglob("*") if path.is_symlink()
    }


@pytest.mark.parametrize("target", ["lib/holdfast_ops", "lib/holdfast_ops/plan.py"])
def test_no_code_is_shared_through_symlinks(tree, target):
    assert symlinks(ROOT) == LINKS
    control = tree(GOOD)
    (control / "roles/lamp/shared").symlink_to(control / target)
    assert symlinks(control) == {"roles/lamp/shared"}
