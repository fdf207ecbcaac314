"""Helpers to import roles' Python modules and to run copies of roles.

Importing this file makes the roles' module_utils importable.
"""

import contextlib
import importlib.machinery
import importlib.util
import json
import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType
from typing import Any

import ansible.module_utils
import yaml

from tests.support import ROOT
from tests.support.role_sources import tasks

ansible.module_utils.__path__ += map(str, ROOT.glob("roles/*/module_utils"))


def copy_common(roles: Path) -> None:
    """Add role _common and a link to lib/, which the roles copied into `roles` depend on."""
    shutil.copytree(ROOT / "roles/_common", roles / "_common")
    roles.with_name("lib").symlink_to(ROOT / "lib")


@contextlib.contextmanager
def edited_tasks(file: Path) -> Iterator[list[dict[str, Any]]]:
    """Yield all tasks of a copied task file, including those in blocks, and save the changes made to them."""
    document = yaml.load(file.read_text(), yaml.CSafeLoader)
    yield list(tasks(document))
    file.write_text(json.dumps(document))


def use_host_root(module: Path) -> None:
    """Make a copied module look for its absolute paths below $HOST_ROOT."""
    text, count = re.subn(r'Path\(\s*"/', 'Path(os.environ["HOST_ROOT"], "', module.read_text())
    assert count, f"{module.name} has no absolute path"
    module.write_text(text)


def copy_role(place: Path, role: str, skip: tuple[str, ...] = (), moved: tuple[str, ...] = ("/etc/",)) -> None:
    """Copy a role for the playbooks in `place`, so that its task files can run on this machine.

    The copy has the directories in `moved` below `place`, and sets no owners. Its handlers do nothing, and neither do
    the task files, the `host_` actions and the fully qualified modules in `skip`.
    """
    copy = shutil.copytree(ROOT / "roles" / role, place / "roles" / role, dirs_exist_ok=True)
    for file in copy.glob("tasks/*.yml"):
        with edited_tasks(file) as found:
            for task, module in [(each, key) for each in found for key in each if re.search(r"\.|^host_", key)]:
                if module in skip:
                    task["ansible.builtin.debug"] = {"msg": task.pop(module)}
                elif isinstance(task[module], dict):
                    for arguments in (task[module], *task[module].get("files", [])):
                        arguments.pop("owner", None)
                        arguments.pop("group", None)
        text = re.sub("|".join(moved), lambda directory: f"{place}{directory[0]}", file.read_text())
        file.write_text("[]" if file.stem in skip else text)
    for file in copy.glob("handlers/*.yml"):
        handlers = [{"name": each["name"], "ansible.builtin.debug": {}} for each in yaml.safe_load(file.read_text())]
        file.write_text(yaml.safe_dump(handlers))


def load(role: str, name: str, kind: str = "library") -> ModuleType:
    return load_file(f"roles/{role}/{kind}/{name}.py")


def load_file(path: str) -> ModuleType:
    """Import a Python file by its path in the checkout. It needs no extension."""
    name = (ROOT / path).stem
    spec = importlib.util.spec_from_loader(name, importlib.machinery.SourceFileLoader(name, str(ROOT / path)))
    assert spec and spec.loader
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module
