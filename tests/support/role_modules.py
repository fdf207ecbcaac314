"""Helpers to import roles' Python modules and to run copies of roles. Importing this file makes the roles' module_utils importable."""

import importlib.machinery
import importlib.util
import re
import shutil
from pathlib import Path
from types import ModuleType

import ansible.module_utils
import yaml

from tests.support import ROOT

ansible.module_utils.__path__ += map(str, ROOT.glob("roles/*/module_utils"))


def copy_common(roles: Path) -> None:
    """Add role _common and a link to lib/, which the roles copied into `roles` depend on."""
    shutil.copytree(ROOT / "roles/_common", roles / "_common")
    roles.with_name("lib").symlink_to(ROOT / "lib")


def copy_role(place: Path, role: str, skip: tuple[str, ...] = ()) -> None:
    """Copy a role for the playbooks in `place`, so that its task files can run on this machine.

    The copy uses `place`/etc for /etc, and sets no owners. Its handlers and the task files in `skip` do nothing.
    """
    copy = shutil.copytree(ROOT / "roles" / role, place / "roles" / role, dirs_exist_ok=True)
    for file in copy.glob("tasks/*.yml"):
        text = re.sub(r"(?m)^ +(owner|group): .*\n", "", file.read_text()).replace("/etc/", f"{place}/etc/")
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
