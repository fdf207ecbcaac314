"""Render a role's template without starting Ansible. Jinja inside a variable's value is not evaluated."""

import hashlib
import json
import re
from pathlib import Path
from typing import Any

import jinja2

from tests.support.role_sources import load

ROLES = Path(__file__).resolve().parents[2] / "roles"
#: The settings of Ansible's template module, and substitutes for the Ansible filters and tests that the templates use.
JINJA = jinja2.Environment(loader=jinja2.FileSystemLoader(ROLES), trim_blocks=True, keep_trailing_newline=True)
JINJA.filters |= {
    "bool": bool,
    "to_json": json.dumps,
    "hash": lambda text, name: hashlib.new(name, text.encode()).hexdigest(),
}
# Ansible turns generators into lists, so that an empty result is false.
JINJA.filters["selectattr"] = jinja2.pass_context(lambda *arguments: list(jinja2.filters.do_selectattr(*arguments)))
JINJA.tests["search"] = lambda text, pattern: re.search(pattern, text) is not None


def render(role: str, name: str, *, strict: bool = False, **variables: Any) -> str:
    """Render templates/`name`.j2 with `variables` over the role's defaults.

    With `strict`, an undefined variable is an error.
    """
    environment = JINJA.overlay(undefined=jinja2.StrictUndefined) if strict else JINJA
    return environment.get_template(f"{role}/templates/{name}.j2").render(
        load(ROLES / role / "defaults/main.yml") | variables
    )
