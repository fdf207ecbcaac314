"""Provides the filters that the modules of lib/holdfast_ops declare."""

import runpy
from pathlib import Path

runpy.run_path(f"{Path(__file__).resolve().parents[3]}/lib/bootstrap.py")

from holdfast_ops import filters


class FilterModule:
    filters = staticmethod(filters.load)
