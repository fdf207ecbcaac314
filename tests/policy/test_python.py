"""Import rules for app/: imports follow the layers, and the algorithms do no I/O, so that simulators can run them
unchanged.
"""

import ast
from pathlib import Path

from tests.policy.rules import Break, rule_tests
from tests.support import ROOT

#: Layers, lowest first. A package or top-level module may import only from earlier lines.
ORDER = """
locks ticks
__init__ errors versions moments given_text escaping options
addresses keys kinds listing telemetry tfstate
settings
probe nodes
evidence cp ap
repair
region
backup replicate server health compare find_key
slow agent
cli
__main__
"""
PURE = {
    "cp.registers",
    "cp.ballot",
    "cp.listing",
    "ap.positions",
    "versions",
    "kinds",
    "nodes.breaker",
    "nodes.guard",
    "keys",
}
PURE |= {
    "cp.damage",
    "cp.fast_ballot",
    "nodes.trust",
    "nodes.guard_book",
    "nodes.joins",
    "nodes.status",
    "nodes.voting",
}
PURE_MAY_USE = PURE | {"cp.contract", "errors", "ap.sessions", "locks"}  # the algorithms' input and output types
IMPURE = set(
    (
        "asyncio datetime flask http os pathlib queue random redis secrets select socket ssl subprocess time urllib "
        "uuid"
    ).split()
)
FLASK = {"server.api", "server.fast_path", "server.worker"}
REDIS = {"nodes.link"}


def modules(root: Path) -> dict[str, Path]:
    """The modules by dotted path below `holdfast`, because file names repeat across packages."""
    package = root / "app/src/holdfast"
    return {".".join(path.relative_to(package).with_suffix("").parts): path for path in sorted(package.rglob("*.py"))}


def imports(known: dict[str, Path], name: str) -> tuple[set[str], set[str]]:
    """Return (holdfast modules, top-level external packages) that module ``name`` imports, including inside
    functions.
    """
    own: set[str] = set()
    foreign: set[str] = set()
    for node in ast.walk(ast.parse(known[name].read_text())):
        names: list[str] = []
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            above = ["holdfast", *name.split(".")][: -node.level] if node.level else []
            names = [".".join([*above, *([node.module] if node.module else []), alias.name]) for alias in node.names]
        for full in names:
            first, _, rest = full.partition(".")
            if first != "holdfast":
                foreign.add(first)
            else:
                is_module = rest in known or f"{rest}.__init__" in known
                # `from module import name` counts as importing the module.
                own.add(rest if is_module else rest.rpartition(".")[0] or "__init__")
    return own, foreign


def algorithms_are_pure(root: Path) -> list[str]:
    violations, known = [], modules(root)
    for name in known:
        if name in PURE:
            own, foreign = imports(known, name)
            violations += [
                f"{name} is an algorithm and imports {other}" for other in sorted(foreign & IMPURE | own - PURE_MAY_USE)
            ]
    return violations


def imports_run_one_way(root: Path) -> list[str]:
    level = {name: number for number, line in enumerate(ORDER.strip().splitlines()) for name in line.split()}
    violations, known = [], modules(root)
    for name in known:
        place = name.split(".")[0]
        if place not in level:
            violations.append(f"{place} has no place in ORDER")
            continue
        others = {other.split(".")[0] for other in imports(known, name)[0]} - {place}
        violations += [
            f"{name} imports {other}, which is not below {place}"
            for other in others
            if level.get(other, 99) >= level[place]
        ]
    return sorted(violations)


def folders_import_nothing(root: Path) -> list[str]:
    """Imports in an `__init__.py` would run before the server's worker has monkey-patched the standard library."""
    known = modules(root)
    return [f"{name} imports something" for name in known if name.endswith("__init__") and any(imports(known, name))]


def frameworks_stay_in_their_place(root: Path) -> list[str]:
    violations, known = [], modules(root)
    for name in known:
        foreign = imports(known, name)[1]
        if foreign & {"flask", "werkzeug"} and name not in FLASK:
            violations.append(f"{name} imports Flask; only {', '.join(sorted(FLASK))} do")
        if foreign & {"redis", "hiredis"} and name not in REDIS:
            violations.append(f"{name} imports redis; only {', '.join(sorted(REDIS))} does")
    return violations


RULES = [algorithms_are_pure, imports_run_one_way, folders_import_nothing, frameworks_stay_in_their_place]

SOURCE = "app/src/holdfast"
GOOD = {
    f"{SOURCE}/cp/registers.py": "import threading\nfrom ..versions import Tag\nfrom . import contract\n",
    f"{SOURCE}/cp/contract.py": "",
    f"{SOURCE}/cp/service.py": "import time\nfrom .registers import x\nfrom ..nodes.link import y\n",
    f"{SOURCE}/versions.py": "import itertools\n",
    f"{SOURCE}/nodes/link.py": "import redis\n",
    f"{SOURCE}/ap/positions.py": "",
    f"{SOURCE}/server/__init__.py": "",
    f"{SOURCE}/server/api.py": "import flask\nfrom ..cp.service import x\n",
    f"{SOURCE}/server/worker.py": "from .api import x\n",
}
BREAKS: list[Break] = [
    (algorithms_are_pure, f"{SOURCE}/versions.py", "itertools", "time"),
    (algorithms_are_pure, f"{SOURCE}/versions.py", "import itertools", "def f():\n    from random import random"),
    (algorithms_are_pure, f"{SOURCE}/cp/registers.py", "from . import contract", "from ..nodes import link"),
    (
        algorithms_are_pure,
        f"{SOURCE}/cp/registers.py",
        "from ..versions import Tag",
        "from holdfast.settings import Settings",
    ),
    (imports_run_one_way, f"{SOURCE}/cp/service.py", "..nodes.link", "..server.api"),
    (imports_run_one_way, f"{SOURCE}/cp/service.py", "..nodes.link", "..ap.positions"),  # CP and AP are independent
    (imports_run_one_way, f"{SOURCE}/cp/service.py", "from ..nodes.link import y", "import holdfast.server"),
    (imports_run_one_way, f"{SOURCE}/cp/service.py", "import time", "def f():\n    from .. import server"),
    (imports_run_one_way, f"{SOURCE}/versions.py", "import itertools", "from .settings import load"),
    (imports_run_one_way, f"{SOURCE}/elsewhere/new.py", "", "import time\n"),
    (folders_import_nothing, f"{SOURCE}/server/__init__.py", "", "from .worker import run\n"),
    (frameworks_stay_in_their_place, f"{SOURCE}/cp/service.py", "import time", "from flask import g"),
    (frameworks_stay_in_their_place, f"{SOURCE}/cp/service.py", "import time", "import redis.asyncio"),
    (frameworks_stay_in_their_place, f"{SOURCE}/backup/link.py", "", "import redis\n"),  # same file name, other package
]


test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests(RULES, GOOD, BREAKS)


def test_every_module_listed_as_pure_exists():
    assert set(modules(ROOT)) >= PURE
