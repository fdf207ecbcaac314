"""Helpers to import roles' Python modules and to run copies of roles. Importing this file makes the roles' module_utils importable."""

import importlib.machinery
import importlib.util
import shutil
from pathlib import Path
from types import ModuleType

import ansible.module_utils

from tests.support import ROOT

ansible.module_utils.__path__ += map(str, ROOT.glob("roles/*/module_utils"))


def copy_common(roles: Path) -> None:
    """Add role _common and a link to lib/, which the roles copied into `roles` depend on."""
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
