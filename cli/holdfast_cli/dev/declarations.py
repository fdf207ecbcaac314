"""Copies the service's settings and routes to the roles app and edge, to app/compose.yaml and to docs/variables.md.

Run it after editing settings.py, server/routes.py or docs/settings.md: `PYTHONPATH=cli python -m
holdfast_cli.dev.declarations`.
"""

import math
import re
import textwrap
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import Any

import yaml
from holdfast.server import routes
from holdfast.settings import DECLARED, Setting
from holdfast_ops.rollout.app_version import ALWAYS_RECORDED

from . import role_variables

PAGE = "docs/settings.md"
WIDTH = 120
BLOCK = re.compile(r"(BEGIN generated.*\n)(?s:.*?)(?=^.*END generated)", re.M)
#: Settings that app/compose.yaml sets by hand, or that only the failover agent reads.
NOT_FROM_ENV_FILE = ("DATA_FORMAT", "TRUSTED_PROXY_COUNT", "FAILOVER_")
ALLOWLIST = re.compile(r"""("no such path"\}\}' unless ).*""")


def description(setting: Setting, page: str) -> str:
    """The meaning in the setting's row of the manual, as plain text. Raises ValueError unless a row has its default."""
    default = ("on" if setting.default else "off") if isinstance(setting.default, bool) else str(setting.default)
    row = re.search(rf"(?m)^\| `{setting.name}` \|[^|]*\|([^|]*)\| (.+) \|$", page)
    if not row or row[1].partition("; ")[0].strip(" `") != default:
        raise ValueError(f"{PAGE} needs a row for {setting.name} with the default {default} and a meaning.")
    text = re.sub(r"\[(.*?)\]\(.*?\)", r"\1", row[2])
    return f"{text[0].upper()}{text[1:]}."


def argument_spec(setting: Setting) -> dict[str, Any]:
    choices = {"choices": list(setting.allowed)} if isinstance(setting.default, str) and setting.allowed else {}
    return {"type": type(setting.default).__name__, "default": setting.default, **choices, **setting.spec}


def option_text(variable: str, spec: dict[str, Any]) -> str:
    """The option's lines in argument_specs.yml. `spec` ends with the description, which is folded if it is too long."""
    # PyYAML breaks a line only after it has passed the width, so it cannot do the folding.
    text = yaml.dump({variable: spec}, Dumper=Dumper, sort_keys=False, width=math.inf)
    *lines, last = textwrap.indent(text, " " * 6).splitlines()
    if len(last) > WIDTH:
        folded = textwrap.fill(spec["description"], WIDTH - 10, break_long_words=False, break_on_hyphens=False)
        last = textwrap.indent(f"description: >-\n{textwrap.indent(folded, '  ')}", " " * 8)
    return "\n".join([*lines, last, ""])


def environment_line(setting: Setting) -> str:
    """The setting's line in the Compose template.

    Version names include a hash of what it renders, so that must never change.
    """
    kind = "string" if isinstance(setting.default, str) else type(setting.default).__name__
    typed = f"{setting.variable} | {kind}"
    forms = {"bool": "\"{{ 'on' if %s else 'off' }}\"", "string": "{{ %s | to_json }}"}
    form = "{{ %s }}" if setting.name == "LOG_LEVEL" else forms.get(kind, '"{{ %s }}"')  # released without quotes
    line = f"  {setting.name}: {form % typed}\n"
    return (
        line if setting.name in ALWAYS_RECORDED else f"{{% if {typed} != {setting.default!r} %}}\n{line}{{% endif %}}\n"
    )


def allowlist(declared: Sequence[routes.Route]) -> str:
    """HAProxy's condition for the edge's paths. Raises ValueError if that would also expose an internal route."""
    # Forward even a mistyped state address, because Terraform would take the edge's 404 for an empty state.
    prefixes = [
        route.prefix.removesuffix("/" if route is routes.TFSTATE else "")
        for route in declared
        if route.edge and not route.exact
    ]
    paths = [route.path for route in declared if route.edge and route.exact]
    for route in declared:
        if not route.edge and (route.path in paths or route.path.startswith(tuple(prefixes))):
            raise ValueError(
                f"The edge would expose {route.path}, which overlaps a route with edge=True. Change one of the paths."
            )
    return f"{{ path_beg {' '.join(prefixes)} }} || {{ path {' '.join(paths)} }}"


def generate(root: Path, settings: Collection[Setting], declared: Sequence[routes.Route]) -> dict[Path, str]:
    """Return the up-to-date text of each file that has a generated part."""
    page = (root / PAGE).read_text()
    meanings = {setting.name: description(setting, page) for setting in settings}
    specs = {
        setting.variable: argument_spec(setting) | {"description": meanings[setting.name]}
        for setting in settings
        if setting.variable
    }
    defaults = {variable: spec["default"] for variable, spec in specs.items()}
    options = "".join(option_text(variable, spec) for variable, spec in specs.items())
    lines = {setting.name: environment_line(setting) for setting in settings if setting.variable and setting.versioned}
    # The order is hashed too, so it must not depend on the order of the declarations.
    order = [*ALWAYS_RECORDED, *sorted(lines.keys() - ALWAYS_RECORDED, reverse=True)]
    from_env_file = sorted(setting.name for setting in settings if not setting.name.startswith(NOT_FROM_ENV_FILE))
    files = {}
    for name, pattern, part in (
        ("roles/app/defaults/main.yml", BLOCK, yaml.safe_dump(defaults, sort_keys=False)),
        ("roles/app/meta/argument_specs.yml", BLOCK, options),
        ("roles/app/templates/app.yaml.j2", BLOCK, "".join(lines[name] for name in order)),
        ("app/compose.yaml", BLOCK, "".join(f"  {name}: ${{{name}:-}}\n" for name in from_env_file)),
        ("roles/edge/templates/haproxy.cfg.j2", ALLOWLIST, allowlist(declared)),
    ):
        text = (root / name).read_text()
        if not (match := pattern.search(text)):
            raise ValueError(f"{name} has lost its generated part. Restore the text that matches {pattern.pattern}")
        files[root / name] = text[: match.end(1)] + part + text[match.end() :]
    return files


class Dumper(yaml.SafeDumper):
    """Indents lists below their key, as yamllint requires."""

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        super().increase_indent(flow, indentless=False)


if __name__ == "__main__":
    ROOT = Path(__file__).resolve().parents[3]
    try:
        for path, content in generate(ROOT, DECLARED.values(), routes.ALL).items():
            path.write_text(content)
    except ValueError as error:
        raise SystemExit(str(error)) from None
    (ROOT / role_variables.PAGE).write_text(role_variables.generate(ROOT))
