"""Infers the types of Jinja expressions, far enough to find reads of fields that a TypedDict or dataclass lacks.

Whatever it cannot follow has the type Any, and is not checked.
"""

import dataclasses
import functools
from collections.abc import Callable, Mapping, Sequence
from types import UnionType
from typing import Any, TypedDict, Union, get_args, get_origin, get_type_hints, is_typeddict

from jinja2 import nodes

#: Filters whose result has the type of their input. JSON text has the type of its content.
SAME_TYPE = {
    "default",
    "from_json",
    "list",
    "reject",
    "rejectattr",
    "reverse",
    "select",
    "selectattr",
    "sort",
    "unique",
}
ONE_ELEMENT = {"first", "last", "max", "min"}
hints = functools.cache(get_type_hints)


class HostVariables:
    """The type of `hostvars[host]`, whose fields are variables."""


def is_record(kind: Any) -> bool:
    return is_typeddict(kind) or dataclasses.is_dataclass(kind)


def has_record(kind: Any) -> bool:
    return is_record(kind) or any(map(has_record, get_args(kind)))


def first_known(*kinds: Any) -> Any:
    return next((kind for kind in kinds if kind is not Any), Any)


def usual(kind: Any) -> Any:
    """The first alternative of a union, such as `Plan | Refusal` or `Plan | None`."""
    return get_args(kind)[0] if get_origin(kind) in (Union, UnionType) else kind


def element(kind: Any) -> Any:
    return get_args(kind)[0] if get_origin(kind) in (list, Sequence) else Any


def value(kind: Any) -> Any:
    return get_args(kind)[1] if get_origin(kind) in (dict, Mapping) else Any


def constant(node: nodes.Node | None) -> Any:
    return node.value if isinstance(node, nodes.Const) else None


class Inference:
    """`variables` and `filters` give the known types by name. `report` receives each read of an undeclared field."""

    def __init__(self, variables: Mapping[str, Any], filters: Mapping[str, Any], report: Callable[[str], None]) -> None:
        self.variables = {**variables, "hostvars": dict[str, HostVariables]}
        self.filters, self.report = filters, report

    def type_of(self, node: nodes.Node) -> Any:
        match node:
            case nodes.Template(body=[only]) | nodes.Output(nodes=[only]):
                return self.type_of(only)
            case nodes.Name():
                return self.variables.get(node.name, Any)
            case nodes.Getattr():
                return self._field(self.type_of(node.node), node.attr)
            case nodes.Getitem():
                kind, _ = self._children(node)
                return kind if isinstance(node.arg, nodes.Slice) else self._field(kind, constant(node.arg))
            case nodes.Call(node=nodes.Getattr(node=owner, attr=method)):
                kind, *_ = map(self.type_of, (owner, *node.args, *node.kwargs))
                if method == "get":
                    return self._field(kind, constant(node.args[0]))
                return list[value(kind)] if method == "values" else Any
            case nodes.Filter(node=nodes.Node()):
                return self._filter(node, node.name, node.args, *self._children(node))
            case nodes.Or():
                return first_known(*self._children(node))
            case nodes.CondExpr():
                _condition, *branches = self._children(node)
                return first_known(*branches)
            case nodes.For(target=nodes.Name(name=name)):
                self.variables[name] = element(self.type_of(node.iter))
            case nodes.Assign(target=nodes.Name(name=name)):
                self.variables[name] = self.type_of(node.node)
                return Any
        self._children(node)
        return Any

    def _children(self, node: nodes.Node) -> list[Any]:
        return [self.type_of(child) for child in node.iter_child_nodes()]

    def _field(self, kind: Any, name: Any) -> Any:
        if kind is HostVariables:
            return self.variables.get(name, Any)
        if is_record(kind) and isinstance(name, str):
            if name not in hints(kind):
                self.report(f"{kind.__name__} has no field {name}")
            return usual(hints(kind).get(name, Any))
        return first_known(value(kind), element(kind))

    def _path(self, kind: Any, path: nodes.Node | None) -> Any:
        """Follows a filter's argument such as 'note.changing' or ['note', 'changing']."""
        if isinstance(path, nodes.List):
            return functools.reduce(self._field, map(constant, path.items), kind)
        return functools.reduce(self._field, text.split("."), kind) if isinstance(text := constant(path), str) else Any

    def _filter(self, node: nodes.Filter, name: str, arguments: list[nodes.Expr], given: Any, *kinds: Any) -> Any:
        """`given` is the type of the filter's input, and `kinds` are those of its `arguments`."""
        path = next((keyword.value for keyword in node.kwargs if keyword.key == "attribute"), None)
        attribute = self._path(element(given), arguments[0] if name in ("selectattr", "rejectattr") else path)
        if name == "map" and arguments:
            return list[self._filter(node, constant(arguments[0]), arguments[1:], element(given), *kinds[1:])]
        if name == "map":
            return list[attribute]
        if name == "extract":
            return self._path(value(kinds[0]), arguments[1]) if arguments[1:] else value(kinds[0])
        if name == "dict2items" and not node.kwargs and has_record(value(given)):
            return list[TypedDict("Item", {"key": str, "value": value(given)})]
        if name in ONE_ELEMENT:
            return element(given)
        return given if name in SAME_TYPE else usual(self.filters.get(name, Any))
