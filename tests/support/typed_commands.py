"""Find the commands in a text, and check that they exist and accept their arguments."""

import contextlib
import io
import re
import shlex
from pathlib import Path

from holdfast.cli import arguments_parser
from holdfast_cli.deploy.main import COMMANDS

from tests.support import ROOT

#: The text of all files that define inventory variables.
VARIABLES = "".join(
    path.read_text()
    for part in ("roles/*/defaults", "inventories/*/group_vars/all")
    for path in ROOT.glob(f"{part}/*.yml")
)


def code(text: str) -> set[str]:
    """Extract the commands from Markdown code blocks and inline code, splitting pipelines and command lists."""
    blocks = re.findall(r"^\s*```\w*\n(.*?)^\s*```", text, re.M | re.S)
    plain = re.sub(r"^\s*```\w*\n.*?^\s*```", "", text, flags=re.M | re.S)
    lines = [line.removeprefix("$ ") for block in blocks for line in block.splitlines()] + re.findall(
        r"`([^`\n]+)`", plain
    )
    return {
        part.strip().removeprefix("sudo ")
        for line in lines
        for part in re.split(r"; |&& |\| ", line.partition(" #")[0])
    }


def usage_error(*words: str) -> str:
    """Return the usage error of `holdfast` for these arguments, or ''."""
    output = io.StringIO()
    with contextlib.redirect_stderr(output), contextlib.redirect_stdout(io.StringIO()):
        try:
            arguments_parser().parse_args(words)
        except SystemExit as ended:
            return output.getvalue() if ended.code else ""
    return ""


def playbook_text(playbook: Path) -> str:
    """Return the text of a playbook and of the playbooks it imports."""
    text = playbook.read_text()
    return text + "".join(playbook_text(playbook.parent / name) for name in re.findall(r"import_playbook: (\S+)", text))


def problem(command: str) -> str:
    """Return why a command is invalid, or '' if it is valid or not ours.

    A bare command name without arguments is valid.
    """
    if re.match(r"holdfast \w", command):
        words = shlex.split(re.sub(r"<[^>]*>|\bN\b", "1", command.partition(" > ")[0]))[1:]
        named = not any(word.startswith("-") or "<" in command for word in words)
        return usage_error(*words) and usage_error(*words, *(["--help"] if named else []))
    paths = re.findall(r"(?:runbooks|playbooks)/[\w.]+", command)
    paths += [f"runbooks/{name}.yml" for name in re.findall(r"holdfast-deploy run ([a-z_]+)$", command)]
    for run, name in re.findall(r"holdfast-deploy (run )?([a-z_]+) -i ", command):
        paths += [f"{'runbooks' if run else 'playbooks'}/{name}.yml"] if run or name not in COMMANDS else []
    if paths and re.search(r'reason="?\w[\w ]{0,6}("| -|$)', command):
        return "the reason needs at least 8 characters"
    missing = [path for path in paths if not (ROOT / path).exists()]
    known = "".join(playbook_text(ROOT / path) for path in paths if (ROOT / path).is_file()) + VARIABLES
    unknown = [name for name in re.findall(r" -e '?(\w+)=", command) if paths and not re.search(rf"\b{name}\b", known)]
    return f"not there: {missing}; unknown to {paths}: {unknown}" if missing or unknown else ""
