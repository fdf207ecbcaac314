"""Import a role's module or filter plugin, with the role's module_utils on the import path as under Ansible."""

import importlib.machinery
import importlib.util
from types import ModuleType

import ansible.module_utils
from runs import ROOT


def load(role: str, name: str, kind: str = "library") -> ModuleType:
    shared = str(ROOT / f"roles/{role}/module_utils")
    if shared not in ansible.module_utils.__path__:
        ansible.module_utils.__path__.append(shared)
    return load_file(f"roles/{role}/{kind}/{name}.py")


def load_file(path: str) -> ModuleType:
    """Import a Python file by its path in the checkout. It needs no extension."""
    name = (ROOT / path).stem
    spec = importlib.util.spec_from_loader(name, importlib.machinery.SourceFileLoader(name, str(ROOT / path)))
    assert spec and spec.loader
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module
