"""A library module provides filters by declaring them."""

import sys
from types import ModuleType

import pytest
from holdfast_ops import filters


def test_only_modules_with_filters_are_imported_and_names_are_unique(tmp_path, monkeypatch):
    package, module = tmp_path / "some_library", ModuleType("some_library")
    module.__path__ = [str(package)]
    monkeypatch.setitem(sys.modules, package.name, module)
    (package / "nested").mkdir(parents=True)
    (package / "slow.py").write_text("raise ImportError  # no FILTERS here\n")
    (package / "sizes.py").write_text("FILTERS = {'size': len}\n")
    assert filters.load(package) == {"size": len}
    (package / "nested/more.py").write_text("# not the first line\nFILTERS: dict = {'size': abs}\n")
    filters.load.cache_clear()
    with pytest.raises(ValueError, match=r"\bsize\b"):
        filters.load(package)
