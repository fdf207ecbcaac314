"""Collects the library's Jinja filters. A module declares its own in a top-level `FILTERS = {name: function}`."""

import functools
import importlib
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any


@functools.cache
def load(package: Path = Path(__file__).parent) -> dict[str, Callable[..., Any]]:
    """All filters by name.

    Only modules that declare filters are imported, because others need libraries that are slow to load.
    """
    filters: dict[str, Callable[..., Any]] = {}
    for file in sorted(package.rglob("[!.]*.py")):
        if re.search(rb"^FILTERS\b", file.read_bytes(), re.MULTILINE):
            declared = importlib.import_module(".".join(file.relative_to(package.parent).with_suffix("").parts)).FILTERS
            if taken := filters.keys() & declared.keys():
                raise ValueError(
                    f"{file} declares filters that another module has: {', '.join(sorted(taken))}. Rename them."
                )
            filters |= declared
    return filters
