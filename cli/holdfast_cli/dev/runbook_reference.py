"""Writes docs/runbook-reference.md from each runbook's header comment and declared arguments.

Run it after editing those: `PYTHONPATH=cli python -m holdfast_cli.dev.runbook_reference`.
"""

import itertools
import re
from collections.abc import Collection
from pathlib import Path

from holdfast_ops.runbook import declaration

PAGE = "docs/runbook-reference.md"
INTRODUCTION = """\
# Runbook reference

Generated from `runbooks/*.yml` by `PYTHONPATH=cli python -m holdfast_cli.dev.runbook_reference`.

`holdfast-deploy run NAME --help` prints the same for one runbook. Give each argument as `-e NAME=VALUE`.
[Runbooks](../runbooks/README.md) says which one to run, and has the
[arguments that all of them accept](../runbooks/README.md#arguments).
"""
#: Each of these starts a part of the header.
LABELS = "When to use|When not to use|Impact|Duration|Rollback|Command"


def markdown(text: str, runbooks: Collection[str]) -> str:
    """Plain text as one line of Markdown, with links to the pages and runbooks that it names."""
    text = re.sub(r"([<>*|\\\[\]])", r"\\\1", " ".join(text.split()))
    text = re.sub(r"\bdocs/([\w/-]+\.md)", r"[\1](\1)", text)
    return re.sub(r"\b(\w+)\.yml\b", lambda name: f"[{name[1]}](#{name[1]})" if name[1] in runbooks else name[0], text)


def header(runbook: Path, runbooks: Collection[str]) -> list[str]:
    """The header comment as Markdown blocks."""
    lines = itertools.takewhile(lambda line: line.startswith("#"), runbook.read_text().splitlines())
    blocks = []
    # A part also starts after a blank line, and at each step of a numbered list.
    for part in re.split(rf"\n\n|\n(?=(?:{LABELS}): |\d\. )", "\n".join(line[2:] for line in lines)):
        label = re.match(f"({LABELS}): ", part)
        if not label:
            blocks.append(markdown(part, runbooks))
        elif label[1] == "Command":
            blocks.append(f"```console\n$ {part[label.end() :].replace('-i INVENTORY', '-i prod')}\n```")
        else:
            blocks.append(f"**{label[1]}:** {markdown(part[label.end() :], runbooks)}")
    return blocks


def row(argument: declaration.Argument, runbooks: Collection[str]) -> str:
    conditions = [
        "required" if argument.required else "",
        argument.when and f"with `{argument.when}`",
        argument.instead_of and f"instead of `{argument.instead_of}`",
        f"needs `{'` and `'.join(argument.requires)}`" if argument.requires else "",
    ]
    cells = [cell.replace("|", r"\|") for cell in (f"`{argument.usage()}`", " ".join(filter(None, conditions)))]
    return f"| {' | '.join(cells)} | {markdown(argument.help, runbooks)} |"


def generate(root: Path) -> str:
    """Return the up-to-date page. Raises ValueError for a mistake in a runbook's declared arguments."""
    runbooks = {path.stem: path for path in sorted(root.glob("runbooks/*.yml"))}
    blocks = [INTRODUCTION.rstrip()]
    for name, path in runbooks.items():
        blocks += [f"## {name}", *header(path, runbooks)]
        if rows := [row(argument, runbooks) for argument in declaration.load(path).values()]:
            blocks.append("\n".join(["| argument | conditions | meaning |", "| --- | --- | --- |", *rows]))
    return "\n\n".join(blocks) + "\n"


if __name__ == "__main__":
    ROOT = Path(__file__).resolve().parents[3]
    (ROOT / PAGE).write_text(generate(ROOT))
