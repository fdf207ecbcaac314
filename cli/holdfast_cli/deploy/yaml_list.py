"""Adds and removes items of a list in a YAML file that people also edit.

Comments and `!vault` values stay as they are.
"""

import json
from collections.abc import Collection, Mapping, Sequence
from typing import Any

import yaml


def edited(text: str, variable: str, removed: Collection[int], added: Sequence[Mapping[str, Any]]) -> str | None:
    """Return `text` with the list `variable` edited: drop the items at the positions in `removed`, and append `added`.

    Return None unless `variable` is a non-empty top-level list. Raises yaml.YAMLError.
    """
    text += "" if text.endswith("\n") else "\n"
    root = yaml.compose(text, yaml.SafeLoader)
    found = [value for key, value in root.value if key.value == variable] if isinstance(root, yaml.MappingNode) else []
    if not found or not isinstance(listed := found[-1], yaml.SequenceNode) or not listed.value:
        return None
    new = [json.dumps(item, ensure_ascii=False) for item in added]
    if listed.flow_style:
        kept = [
            text[item.start_mark.index : item.end_mark.index]
            for number, item in enumerate(listed.value)
            if number not in removed
        ]
        return f"{text[: listed.start_mark.index]}[{', '.join(kept + new)}]{text[listed.end_mark.index :]}"

    lines = text.split("\n")
    spans = [_lines_of(item, text, lines) for item in listed.value]
    first = lines[spans[0].start]
    indent, ending = first[: first.index("-")], "\r" * first.endswith("\r")
    lines[spans[-1].stop : spans[-1].stop] = [f"{indent}- {item}{ending}" for item in new]
    for number in sorted(removed, reverse=True):
        del lines[spans[number]]
    return "\n".join(lines)


def _lines_of(item: yaml.Node, text: str, lines: Sequence[str]) -> slice:
    """The lines of a list item, from its dash to its last value.

    PyYAML's end mark for the item is not used, because it includes the comments above the next item.
    """
    start = text.count("\n", 0, item.start_mark.index)
    while not lines[start].lstrip().startswith("-"):
        start -= 1
    while isinstance(item, yaml.CollectionNode) and not item.flow_style:
        item = item.value[-1][1] if isinstance(item, yaml.MappingNode) else item.value[-1]
    return slice(start, text[: item.end_mark.index].rstrip().count("\n") + 1)
