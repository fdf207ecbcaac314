"""The recovery kit as text that survives being printed and retyped. Messages give line numbers, and never quote a line.

Checksums only locate typos. A kit still works if they are missing (0.2.0 printed none), or if a value was changed on
purpose.
"""

import re
import shlex
import textwrap
import time
import zlib
from typing import NamedTuple

from holdfast_ops.errors import Problem
from holdfast_ops.version import commit
from holdfast_repository import CREDENTIALS

HEADER = """\
Holdfast recovery kit for {name}, printed on {date}.
It opens every backup and secret. Keep it offline, away from the hosts and the control machine.
Print it again after changing the backup repository, its keys or password, or the vault password.
If every host and the control machine are lost:
 1. Create empty Debian 13 servers for: {hosts}
 2. On a new control machine, install restic and Holdfast {holdfast}, or a later version.
 3. Save this page as kit.ini; lines that start with # can be left out.
 4. holdfast-deploy fetch-inventory kit.ini {folder}
 5. In {folder}, enter the new addresses and your SSH key. Keep the hosts' names. \
If the name servers moved, update the glue records.
 6. holdfast-deploy run recover -i {folder} -e 'reason="every host was lost"'"""
WIDTH = 80
#: The prefix of a continuation line, used when a long line is wrapped.
CONTINUED = "..."
REQUIRED = ("hosts", "repository", "repository_password", "vault_password")
NAMES = (*REQUIRED, "ca", *(name for names in CREDENTIALS.values() for name in names))
#: Matches a `name = value` line. A name that is not in NAMES needs a space before the =, to distinguish it from padded
#: Base64.
FIELD = re.compile(rf"({'|'.join(NAMES)}|[\w-]+(?= ))\s*=\s*(.*)", re.IGNORECASE)
Kit = dict[str, str]


class Line(NamedTuple):
    """One line of a field's value.

    `text` excludes the field's name and the indentation. `separator` joins it to the previous line.
    """

    number: int
    text: str
    separator: str


def render(kit: Kit) -> str:
    about = {
        "date": time.strftime("%Y-%m-%d"),
        "holdfast": commit(),
        "hosts": kit["hosts"],
        "folder": shlex.quote(kit["name"]),
    }
    header = [
        textwrap.fill(
            f"# {line}", WIDTH, subsequent_indent="#     " if line.startswith(" ") else "# ", break_on_hyphens=False
        )
        for line in HEADER.format(name=kit["name"], **about).splitlines()
    ]
    values, checksums = [], []
    for name, value in kit.items():
        if value and name != "name":
            lines = _wrap(value.strip(), WIDTH - len(f"{name} = "))
            values.append(f"{name} = " + "\n  ".join(lines))
            checksums += textwrap.wrap(
                f"{name} = {' '.join(map(_checksum, filter(None, lines)))}", WIDTH, subsequent_indent="  "
            )
    return "\n".join(
        [
            *header,
            "",
            "[kit]",
            *values,
            "",
            "# Optional: these find typos in the lines above.",
            "[checksums]",
            *checksums,
            "",
        ]
    )


def parse(text: str, source: str) -> Kit:
    if not (fields := _section(text, "kit")):
        raise Problem(f"{source} is not a recovery kit", "copy every line from [kit] to the end of the page")
    kit = {
        name: (first.text + "".join(line.separator + line.text.removeprefix(CONTINUED) for line in rest)).strip()
        for name, (first, *rest) in fields.items()
    }
    needed = (*REQUIRED, *CREDENTIALS.get(kit.get("repository", "").partition(":")[0], ()))
    if missing := [name for name in needed if not kit.get(name)]:
        unknown = ", ".join(f"line {lines[0].number}" for name, lines in fields.items() if name not in NAMES)
        fix = f"correct the name in {unknown}" if unknown else "copy every line from [kit] to the end of the page"
        raise Problem(f"{source} lacks {', '.join(missing)}", fix)
    return kit


def typos(text: str) -> list[str]:
    """Locate the lines that do not match their printed checksums."""
    fields, found = _section(text, "kit"), []
    for name, lines in _section(text, "checksums").items():
        printed = " ".join(line.text for line in lines).lower().split()
        typed = {line.number: _checksum(line.text) for line in fields.get(name, []) if line.text}
        if name in NAMES and list(typed.values()) != printed:
            wrong = [f"line {number} ({name})" for number, checksum in typed.items() if checksum not in printed]
            found += wrong or [f"{name} (a line is missing, repeated or out of order)"]
    return found


def _checksum(text: str) -> str:
    return f"{zlib.crc32(text.encode()) & 0xFFFF:04x}"


def _wrap(value: str, first_width: int) -> list[str]:
    """Wrap a value so that no line ends in a space, which would be invisible on paper."""
    lines: list[str] = []
    for rest in map(str.strip, value.split("\n")):
        while (
            len(rest) > (width := WIDTH - 2 if lines else first_width) and (head := rest[:width].rstrip()) != CONTINUED
        ):
            lines.append(head)
            rest = CONTINUED + rest[len(head) :]
        lines.append(rest)
    return lines


def _section(text: str, title: str) -> dict[str, list[Line]]:
    fields: dict[str, list[Line]] = {}
    inside, name, margin, previous = False, "", 0, ""
    for number, raw in enumerate(text.split("\n"), 1):
        line, indent = raw.strip(), len(raw) - len(raw.lstrip())
        indented = bool(name) and indent > margin
        if not indented and re.fullmatch(r"\[\w+\]", line):
            inside, name = line.lower() == f"[{title}]", ""
        elif not inside or line.startswith(("#", ";")):
            continue
        elif not indented and (field := FIELD.fullmatch(line)):
            name, margin = field[1].lower(), indent
            fields[name] = [Line(number, field[2], "")]
        elif name:
            fields[name].append(Line(number, line, _separator(name, line, indented, previous)))
        previous = raw
    return fields


def _separator(name: str, line: str, indented: bool, previous: str) -> str:
    if line.startswith(CONTINUED):
        return ""
    if (
        indented
        or not line
        or name in ("ssh_key", "ca")
        or (name == "host_keys" and line.startswith(("ssh-", "ecdsa-")))
    ):
        return "\n"
    return "" if len(previous.rstrip()) >= WIDTH else " "  # a printer wrapped it, at the margin or between words
