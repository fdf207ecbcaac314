"""Writes docs/variables.md from the roles' argument specs and outputs.

Run it after editing those or a play's variables.
"""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

PAGE = "docs/variables.md"
INTRODUCTION = """\
# Role variables

Generated from `roles/*/meta` by `python cli/holdfast_cli/dev/role_variables.py`.

Set a variable anywhere in your inventory, and run `holdfast-deploy site`.
Most deployments need only the [main settings](#main-settings).
[Other settings](#other-settings) are for tuning, and the playbooks fill in the [derived variables](#derived-variables).
Roles return their results in [outputs](#outputs).

An entry point whose `short_description` in `meta/argument_specs.yml` starts with `Internal.` is for Holdfast's own
playbooks, and may change in any release. This page omits its arguments and outputs.
"""
DERIVED = """
## Derived variables

These are computed from your hosts, the vault and other variables, in `playbooks/group_vars`
or the role's `defaults/main.yml`, or passed
in for [one run](../runbooks/README.md). Your inventory overrides a computed value. Fixed defaults are in parentheses.
"""
OUTPUTS = """
## Outputs

A play can read these after it has imported the entry point. Do not set them.
Names that start with `__` are private to their role.

| variable | role | entry point | meaning |
| --- | --- | --- | --- |
"""
#: The settings that operators choose, by heading.
MAIN = {
    "[Capacity](sizing.md)": """
        redis_node_maxmemory_bytes redis_node_data_directory redis_node_write_bytes_per_second
        app_replicas app_workers app_cpus app_memory_limit""",
    "[Clients](api.md)": "app_token_rate_limits app_rate_limits app_max_value_bytes app_tfstate",
    "[Networks](networks.md) and [certificates](certificates.md)": """
        firewall_admin_networks served_networks zone_round_trip_ms public_domain
        dns_failover_provider baseline_ntp_servers
        acme_directory_url acme_accepts_terms edge_certificate_file edge_key_file""",
    "[Backups](backup.md)": "backup_wanted backup_repository backup_access backup_aof_minutes backup_server_keep_days",
    "[Failover](regions.md) and [drills](drills.md)": """
        witness_wanted region_rpo_seconds drills_allowed drill_power_off_command evidence_targets""",
    "[Alerts](monitoring.md) and [logs](logs.md)": """
        monitoring_receivers monitoring_heartbeat_url app_log_level logs_audit_days
        logs_forward_host verify_accepted""",
    "[Shared inventories](deploy-reference.md#ignored-input)": "foreign_names",
}
#: Main settings that only playbooks/group_vars defines, so no argument spec describes them.
PLAYBOOK_OPTIONS = {
    "served_networks": {
        "type": "list",
        "elements": "str",
        "description": "Networks from which clients may reach the edges.",
    },
    "zone_round_trip_ms": {
        "type": "int",
        "description": "The slowest round trip between zones that are separate sites.",
    },
    "public_domain": {"description": "The domain of the service's DNS records; empty for none."},
    "backup_wanted": {"type": "bool", "description": "Whether the nodes are backed up."},
    "witness_wanted": {
        "type": "bool",
        "description": "Whether to deploy the witness and agents for automatic failover.",
    },
    "drills_allowed": {"type": "bool", "description": "Whether drills may inject real faults."},
    "foreign_names": {
        "type": "list",
        "elements": "str",
        "description": "Patterns for other programs' variables, groups, hosts and files, which get no warning.",
    },
}
#: The text to show in place of a main setting's computed default.
DEFAULT_TEXTS = {"backup_repository": "the operations host"}
#: Variables to list as settings even though a play sets them, which would normally classify them as derived.
TUNABLE = {
    "drill_outage_seconds",
    "backup_server_directory",
    "drill_reads_per_second",
    "drill_seconds",
    "drill_writes_per_second",
    "verify_strict",
}
#: Variables to list as derived even though no play sets them: a role or the command line sets them for one run.
PER_RUN = {
    "docker_engine_reached",
    "drill_zone",
    "evidence_fault",
    "evidence_measured",
    "images_refresh",
    "upkeep_succeeded",
}
PER_RUN |= {"network_ssh_timeout_seconds"}
#: Settings for operators that only internal entry points read.
ALWAYS_PUBLIC = {"safeguards_wait_seconds"}
Options = dict[str, dict[str, Any]]


def read_entry_points(role: Path) -> dict[str, dict[str, Any]]:
    return dict(yaml.load((role / "meta/argument_specs.yml").read_text(), yaml.CSafeLoader)["argument_specs"])


def is_internal(entry_point: dict[str, Any]) -> bool:
    """The mark is part of the description, because ansible-lint accepts no extra key in an argument spec."""
    return str(entry_point.get("short_description")).startswith("Internal.")


def public_options(entry_point: dict[str, Any]) -> Options:
    options = entry_point.get("options", {})
    return {name: options[name] for name in options if name in ALWAYS_PUBLIC or not is_internal(entry_point)}


def public_outputs(role: Path) -> Options:
    internal = {name for name, entry_point in read_entry_points(role).items() if is_internal(entry_point)}
    outputs = yaml.safe_load((role / "meta/outputs.yml").read_text())
    return {name: output for name, output in outputs.items() if output["from"] not in internal}


def cell(text: str) -> str:
    """Escape what Markdown would read as a column, a tag or emphasis."""
    return re.sub(r"[|<*]", r"\\\g<0>", " ".join(text.split()))


def code(value: Any) -> str:
    text = value if isinstance(value, str) and value.isprintable() and value.strip() else json.dumps(value)
    return "`" + text.replace("|", r"\|") + "`"


def is_computed(option: dict[str, Any]) -> bool:
    return "{{" in str(option.get("default"))


def default_text(option: dict[str, Any]) -> str:
    if is_computed(option):
        return ""
    text = code(option["default"]) if "default" in option else "required" if option.get("required") else ""
    return f"{code(option['production'])} in the group `holdfast`, otherwise {text}" if "production" in option else text


def rows(options: Options, parent: str = "") -> Iterator[tuple[str, str, str, str]]:
    """Yield the name, type, default and meaning of each option and its fields."""
    for name, option in options.items():
        kind = option.get("type", "str") + (f" of {option['elements']}" if "elements" in option else "")
        description = option.get("description", "")
        meaning = cell(description if isinstance(description, str) else " ".join(description))
        if "choices" in option:
            meaning += f" One of {', '.join(map(code, option['choices']))}."
        yield f"`{parent}{name}`", kind, DEFAULT_TEXTS.get(name) or default_text(option), meaning
        yield from rows(option.get("options", {}), f"{parent}{name}{'[]' if 'elements' in option else ''}.")


def table(heading: str, options: Options, default_column: bool = True) -> str:
    """Render the options as a Markdown table.

    Without `default_column`, each default is shown in parentheses after the type.
    """
    lines: list[tuple[str, ...]]
    if default_column:
        lines = [("variable", "type", "default", "meaning"), *rows(options)]
    else:
        lines = [("variable", "type", "meaning")]
        lines += [
            (name, f"{kind} ({default})" if default else kind, meaning)
            for name, kind, default, meaning in rows(options)
        ]
    lines.insert(1, ("---",) * len(lines[0]))
    return f"\n### {heading}\n\n" + "".join(f"| {' | '.join(line)} |\n" for line in lines) if options else ""


def role_options(role: Path, overrides: dict[str, Any], production: dict[str, Any]) -> Options:
    """Return the role's public variables with the playbooks' defaults.

    Omits variables that are only arguments of an entry point other than main.
    """
    entry_points = read_entry_points(role)
    defaults = role / "defaults/main.yml"
    names = set(yaml.safe_load(defaults.read_text()) or ()) if defaults.exists() else set()
    names |= overrides.keys() | set(entry_points.get("main", {}).get("options", ()))
    options: Options = {}
    for entry_point in entry_points.values():
        options |= {
            name: dict(option) for name, option in public_options(entry_point).items() if name in names - options.keys()
        }
    for name, option in options.items():
        if name in overrides:
            option["default"] = overrides[name]
        if name in production:
            option["default" if "{{" in str(production[name]) else "production"] = production[name]
    return options


def output_rows(root: Path) -> Iterator[str]:
    for file in sorted(root.glob("roles/*/meta/outputs.yml")):
        for name, output in public_outputs(file.parents[1]).items():
            yield f"| `{name}` | {file.parents[1].name} | `{output['from']}` | {cell(output['description'])} |\n"


def generate(root: Path) -> str:
    """Return the page. Raises KeyError if a main setting no longer exists."""
    groups = {file.stem: yaml.safe_load(file.read_text()) for file in sorted(root.glob("playbooks/group_vars/*.yml"))}
    production = groups.pop("holdfast")  # not every inventory has this group
    overrides = {name: value for group in groups.values() for name, value in group.items()}
    plays = "".join(file.read_text() for folder in ("playbooks", "runbooks") for file in root.glob(f"{folder}/*.yml"))
    passed_in = PER_RUN | (set(re.findall(r"(\w+):\s", re.sub(r"(?m)^ *#.*", "", plays))) - TUNABLE)
    main_names = " ".join(MAIN.values()).split()
    main: Options = {name: {**option, "default": overrides[name]} for name, option in PLAYBOOK_OPTIONS.items()}
    other_part, derived_part = "\n## Other settings\n", DERIVED
    for role in sorted(file.parents[1] for file in root.glob("roles/*/meta/argument_specs.yml")):
        other: Options = {}
        derived: Options = {}
        for name, option in role_options(role, overrides, production).items():
            section = main if name in main_names else derived if is_computed(option) or name in passed_in else other
            section[name] = option
        heading = f"[{role.name}](../roles/{role.name}/README.md)"
        other_part += table(heading, other)
        derived_part += table(heading, derived, default_column=False)
    main_part = "".join(table(heading, {name: main[name] for name in names.split()}) for heading, names in MAIN.items())
    return (
        f"{INTRODUCTION}\n## Main settings\n{main_part}{other_part}{derived_part}{OUTPUTS}{''.join(output_rows(root))}"
    )


if __name__ == "__main__":
    ROOT = Path(__file__).resolve().parents[3]
    (ROOT / PAGE).write_text(generate(ROOT))
