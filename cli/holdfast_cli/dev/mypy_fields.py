"""A mypy plugin that rejects `record.get("name")` if the record's TypedDict has no such field.

mypy accepts that call, so a misspelt field would read as absent. `"name" in record` cannot be checked: use `get`.
"""

from collections.abc import Callable

from mypy.errorcodes import TYPEDDICT_ITEM
from mypy.plugin import MethodContext, Plugin
from mypy.plugins.default import typed_dict_get_callback
from mypy.typeops import try_getting_str_literals
from mypy.types import Type, TypedDictType


def checked_get(call: MethodContext) -> Type:
    if isinstance(call.type, TypedDictType) and call.args and call.args[0]:
        for key in try_getting_str_literals(call.args[0][0], call.arg_types[0][0]) or ():
            if key not in call.type.items:
                message = f'TypedDict "{call.type.fallback.type.name}" has no key "{key}"'
                call.api.fail(message, call.context, code=TYPEDDICT_ITEM)
    return typed_dict_get_callback(call)  # this hook replaces mypy's own


class Fields(Plugin):  # type: ignore[misc]  # pyproject.toml skips mypy's sources
    def get_method_hook(self, fullname: str) -> Callable[[MethodContext], Type] | None:
        return checked_get if fullname == "typing.Mapping.get" else None


def plugin(version: str) -> type[Fields]:
    return Fields
