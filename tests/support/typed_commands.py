"""Find the commands in a text, and check that they exist and accept their arguments."""

import contextlib
import io
import re
import shlex
from pathlib import Path

from holdfast.cli import arguments_parser
from holdfast_cli.deploy.main import COMMANDS
from runs import ROOT

#: What an inventory may say.
VARIABLES = "".join(
    path.read_text() for part in ("roles/*/defaults", "inventories/*/group_vars/all") for path in ROOT.glob(f"{part}/*.yml")
)


def code(text: str) -> set[str]:
    """Commands: lines with a prompt, and what stands in the text as code. One line may hold several."""
    blocks = re.findall(r"^\s*```\w*\n(.*?)^\s*```", text, re.M | re.S)
    plain = re.sub(r"^\s*```\w*\n.*?^\s*```", "", text, flags=re.M | re.S)
    lines = [line.removeprefix("$ ") for block in blocks for line in block.splitlines()] + re.findall(r"`([^`\n]+)`", plain)
    return {part.strip().removeprefix("sudo ") for line in lines for part in re.split(r"; |&& |\| ", line.partition(" #")[0])}


def refused(*words: str) -> str:
    """What `holdfast` says against such arguments."""
    said = io.StringIO()
    with contextlib.redirect_stderr(said), contextlib.redirect_stdout(io.StringIO()):
        try:
            arguments_parser().parse_args(words)
        except SystemExit as ended:
            return said.getvalue() if ended.code else ""
    return ""


def told(playbook: Path) -> str:
    """What the playbook says, with those that it imports."""
    text = playbook.read_text()
    return text + "".join(told(playbook.parent / name) for name in re.findall(r"import_playbook: (\S+)", text))


def problem(command: str) -> str:
    """Why that cannot be typed; '' if it can, or is no command of ours. A command may be named without its arguments."""
    if re.match(r"holdfast \w", command):
        words = shlex.split(re.sub(r"<[^>]*>|\bN\b", "1", command.partition(" > ")[0]))[1:]
        named = not any(word.startswith("-") or "<" in command for word in words)
        return refused(*words) and refused(*words, *(["--help"] if named else []))
    paths = re.findall(r"(?:runbooks|playbooks)/[\w.]+", command)
    paths += [f"runbooks/{name}.yml" for name in re.findall(r"holdfast-deploy run ([a-z_]+)$", command)]
    for run, name in re.findall(r"holdfast-deploy (run )?([a-z_]+) -i ", command):
        paths += [f"{'runbooks' if run else 'playbooks'}/{name}.yml"] if run or name not in COMMANDS else []
    if paths and re.search(r'reason="?\w[\w ]{0,6}("| -|$)', command):
        return "the reason needs at least 8 characters"
    missing = [path for path in paths if not (ROOT / path).exists()]
    known = "".join(told(ROOT / path) for path in paths if (ROOT / path).is_file()) + VARIABLES
    unknown = [name for name in re.findall(r" -e '?(\w+)=", command) if paths and not re.search(rf"\b{name}\b", known)]
    return f"not there: {missing}; unknown to {paths}: {unknown}" if missing or unknown else ""
