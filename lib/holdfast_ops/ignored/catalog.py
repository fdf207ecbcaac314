"""The variables that Holdfast reads. They come from its own source, so there is no list to keep up to date.

The source is searched as text, because parsing it would delay every run by seconds.
"""

import re
from functools import cache, cached_property

from .. import paths
from ..topology import PLACEMENT
from .finding import nearest

KEY = re.compile(r"^([a-z]\w*):(.*(?:\n .*)*)", re.M)
OPTION = re.compile(r"^ +([a-z]+_\w+):", re.M)
COMMENT = re.compile(r"^ *#.*", re.M)
EXPRESSION = re.compile(r"\{[{%].*?[}%]\}", re.S)
#: A name that is not an attribute, a mapping's key or a keyword argument.
NAME = re.compile(r"(?<![\w.])[a-z]\w*+(?![:=])")
OPTIONAL = re.compile(r"(?<![\w.])([a-z]\w*+)\s+(?:\|\s+default\b|is\s+(?:not\s+|un)?defined)")
DERIVED = re.compile(r"lookup\('derived',\s+'(\w+)'\)")
FUNCTION = re.compile(r"^def (\w+)(.*?)(?=^def |\Z)", re.M | re.S)
QUOTED = re.compile(r"""["'](\w+)["']""")
SUFFIX = re.compile(r"_(sec|seconds|ms|minutes|hours|days|bytes|[kmg]i?b|wanted|enabled)$")


def references(text: str) -> set[str]:
    """The words in the text's Jinja expressions."""
    return set(re.findall(r"\w+", " ".join(EXPRESSION.findall(text))))


@cache
def _derived_inputs() -> dict[str, str]:
    """The names that each function of the lookup `derived` quotes, which include the variables that it reads."""
    functions = FUNCTION.findall(_read("lib/holdfast_ops/derived/*.py"))
    return {name: " ".join(QUOTED.findall(body)) for name, body in functions}


def _source(*patterns: str) -> str:
    """The files' text, with each call of the lookup `derived` replaced by its inputs."""
    return DERIVED.sub(lambda call: f"({_derived_inputs()[call[1]]})", _read(*patterns))


def _read(*patterns: str) -> str:
    found = (file for pattern in patterns for file in paths.ROOT.glob(pattern))
    return COMMENT.sub("", "\n".join(file.read_text("utf-8", errors="replace") for file in found))


class Catalog:
    def __init__(self) -> None:
        #: Each default in playbooks/group_vars, with the names that it is derived from.
        self.defaults: dict[str, set[str]] = {}
        for name, value in KEY.findall(_source("playbooks/group_vars/*.yml")):
            self.defaults.setdefault(name, set()).update(references(value))
        roles = tuple(f"{role.name}_" for role in (paths.ROOT / "roles").iterdir())
        options = OPTION.findall(_source("roles/*/meta/argument_specs.yml"))
        self._role_variables = {name for name in options if name.startswith(roles)}
        self.settings = {*self._role_variables, *self.defaults, *PLACEMENT, "main_region", "production_state_dir"}

    @cached_property
    def _tasks(self) -> str:
        roles = [f"roles/*/{folder}/*.yml" for folder in ("defaults", "handlers", "tasks", "vars")]
        plays = [
            "playbooks/*.yml",
            "playbooks/tasks/*.yml",
            "playbooks/vars/*.yml",
            "runbooks/*.yml",
            "runbooks/tasks/*.yml",
        ]
        return _source(*roles, *plays, "roles/*/templates/*.j2")

    @cached_property
    def _optional(self) -> set[str]:
        """Variables that are read if they are defined, such as overrides for one run."""
        return set(OPTIONAL.findall(self._tasks))

    @cached_property
    def _undeclared(self) -> set[str]:
        """Other names that may be variables. Those without an underscore are mostly prose, so they are left out."""
        mentioned = {name for name in NAME.findall(self._tasks) if "_" in name}
        unprefixed = {name.partition("_")[2] for name in self.settings}  # such as a template's local ssh_port
        return (mentioned - unprefixed) | self._optional | {name for name, _ in KEY.findall(self._tasks)}

    @cached_property
    def _in_expressions(self) -> set[str]:
        return references(self._tasks)

    @cached_property
    def _computed(self) -> set[str]:
        """Settings with a derived default. An operator usually means the one that they are derived from."""
        source = _source("playbooks/group_vars/*.yml", "roles/*/defaults/main.yml")
        return {name for name, value in KEY.findall(source) if references(value)}

    def knows(self, name: str) -> bool:
        return name in self.settings or ("_" in name and bool(self.derived_from(name))) or name in self._undeclared

    def derived_from(self, name: str) -> list[str]:
        return [default for default, sources in self.defaults.items() if name in sources and default != name]

    def is_read_directly(self, name: str) -> bool:
        """Whether a role or play reads the variable itself, and not only the defaults derived from it."""
        return name in self._role_variables or name in PLACEMENT or name in self._in_expressions

    def intended(self, name: str) -> str:
        """The setting that `name` probably means: with its role's prefix, in another unit, or correctly spelt."""
        stem = SUFFIX.sub("", name.lower().removeprefix("holdfast_"))
        same = [one for one in self.settings if f"_{SUFFIX.sub('', one)}".endswith(f"_{stem}")]
        same = [one for one in same if one not in self._computed] or same
        if 1 <= len(same) <= 2:
            return " or ".join(sorted(same))
        secrets = {one for sources in self.defaults.values() for one in sources if one.startswith("vault_")}
        return nearest(name, self.settings | secrets | {one for one in self._optional if "_" in one})
