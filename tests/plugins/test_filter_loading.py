"""A library module provides filters by declaring them."""

import pytest
from holdfast_ops import filters


def test_only_modules_with_filters_are_imported_and_names_are_unique(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(tmp_path)
    package = tmp_path / "some_library"
    (package / "nested").mkdir(parents=True)
    (package / "slow.py").write_text("raise ImportError  # no FILTERS here\n")
    (package / "sizes.py").write_text("FILTERS = {'size': len}\n")
    assert filters.load(package) == {"size": len}
    (package / "nested/more.py").write_text("import sys\nFILTERS: dict = {'size': sys.getsizeof}\n")
    filters.load.cache_clear()
    with pytest.raises(ValueError, match=r"\bsize\b"):
        filters.load(package)
