"""The client's modules import each other in one direction only, even for type annotations."""

import graphlib
import re
from pathlib import Path

import holdfast_client


def test_there_is_no_import_cycle():
    modules = Path(holdfast_client.__file__).parent.glob("*.py")
    graph = {path.stem: re.findall(r"(?m)^\s*from \.(?: import )?(\w+)", path.read_text()) for path in modules}
    assert "lock" in graph["client"]
    graphlib.TopologicalSorter(graph).prepare()  # raises CycleError
