"""YAML and templates read only the fields that a value's Python type declares. `default()` would hide a misspelt one.

Types come from `type` in meta/outputs.yml and from the return annotations of the library's filters. They are followed
through variables, loops, hostvars and the common filters.
"""

import functools
import pkgutil
import re
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import jinja2
from holdfast.evidence.record_json import RunRecord
from holdfast.region.lock_json import LockHolder
from holdfast.region.status_json import RegionStatus
from holdfast_ops import filters

from tests.policy.jinja_types import Inference, element, has_record
from tests.policy.rules import Break, rule_tests
from tests.support.role_sources import CONDITIONS, load

#: Private variables that come from a file, a command or a module, so that no declaration gives their type.
PRIVATE = {
    "__evidence_record": RunRecord,
    "__evidence_other": LockHolder,
    "__evidence_found": dict[str, LockHolder],
    "__evidence_lock": dict[str, LockHolder],
    "__restore_region_status": dict[str, RegionStatus],
}
parse = functools.cache(jinja2.Environment(autoescape=True).parse)


class Expression(NamedTuple):
    text: str
    defines: str  # the variable whose value it is, if any
    loops: dict[str, str]  # the task's loop variable, and what it loops over


def expressions(document: Any, loops: dict[str, str], key: str = "", parent: str = "") -> Iterator[Expression]:
    if isinstance(document, dict):
        if isinstance(document.get("loop"), str):
            loops = {document.get("loop_control", {}).get("loop_var", "item"): document["loop"]}
        for name, value in document.items():
            yield from expressions(value, loops, name, key)
    elif isinstance(document, list):
        for value in document:
            yield from expressions(value, loops, key if key in CONDITIONS else "")
    elif isinstance(document, str) and ("{{" in document or "{%" in document):
        yield Expression(document, key if parent in ("vars", "ansible.builtin.set_fact") else "", loops)
    elif isinstance(document, str) and key in CONDITIONS:
        yield Expression(f"{{{{ {document} }}}}", "", loops)


def sources(root: Path) -> Iterator[tuple[Path, Expression]]:
    for path in sorted(path for place in ("roles", "playbooks", "runbooks") for path in (root / place).rglob("*")):
        file = path.relative_to(root)
        if path.suffix == ".j2":
            yield file, Expression(path.read_text(), "", {})
        elif path.suffix == ".yml" and not {"files", "meta"} & set(file.parts):
            yield from ((file, found) for found in expressions(load(path), {}, "vars"))


def resolve(name: str) -> Any:
    return list[resolve(name[5:-1])] if name.startswith("list[") else pkgutil.resolve_name(name)


@functools.cache
def filter_types() -> dict[str, Any]:
    """Only return annotations are evaluated, because an argument's type may be imported for mypy alone."""
    found = {}
    for name, function in filters.load().items():
        kind = function.__annotations__.get("return")
        found[name] = eval(kind, function.__globals__) if isinstance(kind, str) else kind
    return {name: kind for name, kind in found.items() if has_record(kind)}


def fields_are_declared(root: Path) -> list[str]:
    outputs = {name: output for path in root.glob("roles/*/meta/outputs.yml") for name, output in load(path).items()}
    declared = {name: resolve(output["type"]) for name, output in outputs.items() if "type" in output}
    shared = PRIVATE | declared
    local: dict[Path, dict[str, Any]] = defaultdict(dict)  # two runbooks may each have their own `plan`
    pending = [
        (file, one, set(re.findall(r"\w+", " ".join([one.text, *one.loops.values()])))) for file, one in sources(root)
    ]
    violations: dict[tuple[Path, str], list[str]] = {}
    # Parsing is slow, so each round takes only the expressions that mention a name whose type has just become known.
    learnt = {*shared, *filter_types()}
    while learnt:
        affected, learnt = [(file, one) for file, one, words in pending if words & learnt], set()
        for file, one in affected:
            problems = violations[file, repr(one)] = []
            inference = Inference(shared | local[file], filter_types(), problems.append)
            inference.variables |= {name: element(inference.type_of(parse(loop))) for name, loop in one.loops.items()}
            kind = inference.type_of(parse(one.text))
            if not one.defines or not has_record(kind):
                continue
            if one.defines in outputs and declared.get(one.defines) != kind:
                problems.append(f"{one.defines} is a {kind}; give that as its type in meta/outputs.yml")
            if one.defines not in local[file]:
                local[file][one.defines] = kind
                shared.setdefault(one.defines, kind)
                learnt.add(one.defines)
    return sorted({f"{file}: {problem}" for (file, _), problems in violations.items() for problem in problems})


OUTPUTS, TASKS = "roles/lamp/meta/outputs.yml", "roles/lamp/tasks/main.yml"
TEMPLATE, RUNBOOK = "roles/lamp/templates/lamp.j2", "runbooks/light.yml"
GOOD = {
    OUTPUTS: """
lamp_status: {type: holdfast.region.status_json.RegionStatus}
lamp_plan: {type: holdfast.region.plan.PromotionPlan}
lamp_openings: {type: "list[holdfast.region.opening.Opening]"}
""",
    TASKS: """
- ansible.builtin.set_fact: {lamp_plan: "{{ lamp_status | region_plan }}"}
  when:
    - lamp_status.changing | default([])
    - lamp_status['nodes'][name].get('offset')
    - lamp_status.peers | dict2items | selectattr('value.link', 'defined')
    - ansible_play_hosts | map('extract', hostvars) | map(attribute='lamp_status.serving_epoch')
    - ansible_play_hosts | map('extract', hostvars, ['lamp_plan', 'behind'])
    - (reports | membership_plan).note.places
    - lamp_input.refusals and untyped.anything
- {loop: "{{ lamp_openings }}", when: item.unseen}
- {loop: "{{ untyped }}", when: item.anything and lamp_plan}
""",
    TEMPLATE: "{% for node in lamp_status.nodes.values() %}{{ node.role }}{% endfor %}",
    RUNBOOK: """
- vars: {plan: "{{ hostvars[first].lamp_plan }}", lamp_input: "{{ plan }}"}
  tasks: [{ansible.builtin.debug: {msg: "At most {{ plan.loss }}"}}]
""",
    "runbooks/open.yml": "- {vars: {plan: '{{ lamp_openings | first }}'}, tasks: [{when: plan.why}]}",
}
MISSPELT = "changing nodes offset link serving_epoch behind places refusals unseen".split()
BREAKS: list[Break] = [
    *((fields_are_declared, TASKS, field, "typo") for field in MISSPELT),
    (fields_are_declared, TEMPLATE, "role", "typo"),
    (fields_are_declared, RUNBOOK, "loss", "why"),
    (fields_are_declared, OUTPUTS, "type: holdfast.region.plan.PromotionPlan", "from: main"),
]
test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests([fields_are_declared], GOOD, BREAKS)
