"""Roles' code in tests: modules, with module_utils on the import path as under Ansible, and the shared role for copies of roles."""

import importlib.machinery
import importlib.util
import shutil
from pathlib import Path
from types import ModuleType

import ansible.module_utils
from runs import ROOT

ansible.module_utils.__path__ += map(str, ROOT.glob("roles/*/module_utils"))


def copy_common(roles: Path) -> None:
    """Give a directory of copied roles what they depend on: role _common and the library."""
    shutil.copytree(ROOT / "roles/_common", roles / "_common")
    roles.with_name("lib").symlink_to(ROOT / "lib")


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
