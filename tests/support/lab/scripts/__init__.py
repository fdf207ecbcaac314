"""Programs that the lab's tests run, mostly on its hosts."""

import shlex
from pathlib import Path

SCRIPTS = Path(__file__).parent


def script_command(name: str, *arguments: object) -> str:
    """A shell command that runs one of these scripts. It contains the script's text, so a host needs no copy."""
    text = (SCRIPTS / name).read_text()
    command = ["python3", "-c", text] if name.endswith(".py") else ["sh", "-c", text, name]
    return shlex.join([*command, *map(str, arguments)])
