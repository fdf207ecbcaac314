"""Finds -e options whose value Ansible would cut short or fail to parse, and quotes them correctly.

Ansible splits NAME=VALUE text at spaces and drops the words that have no `=`, so `-e 'key=cart 17'` means the key
`cart`. Shared by holdfast-deploy, which runs without Ansible, and by the supervisor.
"""

import json
import re
from collections.abc import Sequence

#: Runbook arguments that hold free text. They are never rendered as templates, because clients choose the names of
#: keys.
TEXT = ("reason", "key", "prefix", "confirm", "take_over_lock")
#: The other runbook arguments without an underscore in their names. Names with one, such as role and connection
#: variables, are recognized without a list.
PLAIN = (
    "abandon back by drill face fault gone host mode node only out reboot renew replay stage to undo without write"
).split()

OPTION = re.compile(r"-[bCDJkKv]*e=?|--ex[a-z-]*=?")
QUOTED = re.compile(r""""(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'""", re.DOTALL)
#: One word as Ansible splits them: quotes and Jinja delimiters hold spaces together.
WORD = re.compile("(?:" + QUOTED.pattern + r"""|\{\{.*?\}\}|\{%.*?%\}|\{#.*?#\}|\\.|[^\s"'])+""", re.DOTALL)
DELIMITERS = (("{{", "}}"), ("{%", "%}"), ("{#", "#}"))


def corrected(command: Sequence[str]) -> list[str]:
    """The command with every -e value quoted so that Ansible reads all of it.

    Equal to `command` if nothing needs fixing.
    """
    result: list[str] = []
    rest = list(command)
    while rest:
        word = rest.pop(0)
        option = OPTION.match(word)
        if not option or (option[0] == word and not rest):
            result.append(word)
            continue
        typed = [word] if option[0] != word else [word, rest.pop(0)]
        text = typed[-1] if option[0] == word else word[option.end() :]
        if text[:1] in ("@", "{", "[") or "=" not in text:
            result += typed
            continue
        stray = []  # the remaining words of an unquoted value, which the shell split off
        while rest and not rest[0].startswith("-") and not rest[0].endswith((".yml", ".yaml")):
            stray.append(rest.pop(0))
        pairs = _pairs(" ".join([text, *stray]))
        fixed = [_quoted(pair) for pair in pairs]
        result += typed if fixed == pairs and not stray else [part for pair in fixed for part in ("-e", pair)]
    return result


def _pairs(text: str) -> list[str]:
    """Split `text` into NAME=VALUE pairs.

    After unquoted free text, NAME= starts a new pair only if NAME is a known argument or contains an underscore.
    """
    starts = [0]
    for word in list(WORD.finditer(text))[1:]:
        name = re.match(r"([^\s=\"']+)=", word[0])
        if not name or not text[word.start() - 1].isspace():
            continue
        before, _, value = text[starts[-1] : word.start()].strip().partition("=")
        if before not in TEXT or QUOTED.fullmatch(value) or name[1] in (*TEXT, *PLAIN) or "_" in name[1]:
            starts.append(word.start())
    return [text[start:end].strip() for start, end in zip(starts, [*starts[1:], len(text)], strict=True)]


def _quoted(pair: str) -> str:
    balanced = all(pair.count(opening) <= pair.count(closing) for opening, closing in DELIMITERS)
    name, equals, value = pair.partition("=")
    if (balanced and WORD.findall(pair) == [pair]) or not equals:
        return pair
    if QUOTED.fullmatch(value):
        value = value[1:-1]
    if balanced and not re.search(r"""["']|\\$""", value):
        return f'{name.strip()}="{value.strip()}"'
    return json.dumps({name.strip(): value}, ensure_ascii=False)
