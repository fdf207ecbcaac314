"""The commands of `bin/test lint`.

Files are found by extension or shebang, so a new one is checked without being listed.

`python -m holdfast_cli.dev.lint TOOL ...` runs the commands of the named tools, for pre-commit.
"""

import re
import subprocess
import sys
from collections.abc import Iterator
from fnmatch import fnmatch
from pathlib import Path

from holdfast_ops import paths

#: Written before the checks were set up (commit e4aac50) and exempt from being added to them. Nothing joins this list.
PREDATE_CHECKS = ("bin/lab", "plugins/strategy/mitogen_linear.py")
#: The service has its own mypy settings, and tests need no annotations.
NOT_TYPE_CHECKED = ("app/", "molecule/", "tests/")
#: The oldest Python in client/pyproject.toml. The tests run on a newer one.
CLIENT_PYTHON = "3.11"
PYTHON_SHEBANG = re.compile(rb"#!.*\bpython")
SHELL_SHEBANG = re.compile(rb"#!.*\b(ba|da)?sh\b")


def project_files(root: Path) -> list[Path]:
    """All files except those that the top-level .gitignore names.

    Works without Git, and does not follow links to directories.
    """
    ignored = [line.rstrip("/") for line in (root / ".gitignore").read_text().split()] + [".git", ".ansible"]

    def walk(directory: Path) -> Iterator[Path]:
        for path in directory.iterdir():
            if any(
                fnmatch(str(path.relative_to(root)) if "/" in pattern else path.name, pattern) for pattern in ignored
            ):
                continue
            if path.is_file():
                yield path
            elif path.is_dir() and not path.is_symlink():
                yield from walk(path)

    return sorted(walk(root))


def is_python(path: Path) -> bool:
    return path.suffix == ".py" or (path.suffix != ".j2" and PYTHON_SHEBANG.match(_first_line(path)) is not None)


def commands(root: Path = paths.ROOT) -> list[list[str]]:
    """The lint commands, slowest first, to be run in `root`."""
    python: list[str] = []
    shell: list[str] = []
    shell_templates: list[str] = []
    for path in project_files(root):
        name = str(path.relative_to(root))
        if path.is_symlink() or name in PREDATE_CHECKS:
            continue
        if is_python(path):
            python.append(name)
        elif path.suffix == ".sh" or SHELL_SHEBANG.match(_first_line(path)):
            (shell_templates if path.suffix == ".j2" else shell).append(name)
    scripts = [name for name in python if not name.endswith(".py")]  # ruff finds the rest itself
    found = [
        ["ansible-lint", "--offline", "-q", "roles"],
        ["ansible-lint", "--offline", "-q", "--exclude", "roles/"],
        ["mypy", *(name for name in python if not name.startswith(NOT_TYPE_CHECKED))],
        ["mypy", "--config-file", "app/pyproject.toml", "--cache-dir", ".mypy_cache/app", "app/src/holdfast"],
        ["mypy", "--python-version", CLIENT_PYTHON, "--cache-dir", ".mypy_cache/client", "client/src"],
        ["yamllint", "--strict", "."],
        ["mkdocs", "build", "--strict"],
        ["ruff", "check", ".", *scripts],
        ["ruff", "format", "--check", ".", *scripts],
        ["shellcheck", *shell],
    ]
    if shell_templates:
        found.append(["shellcheck", "--exclude=SC1083", *shell_templates])  # SC1083 objects to Jinja's braces
    return [[f"{paths.VENV}/bin/{tool}", *arguments] for tool, *arguments in found]


def _first_line(path: Path) -> bytes:
    try:
        with path.open("rb") as file:
            return file.readline(200)
    except PermissionError:  # such as a key that root put into an inventory; bin/test --help must still work
        return b""


if __name__ == "__main__":
    chosen = [command for command in commands() if Path(command[0]).name in sys.argv[1:]]
    if not chosen:
        sys.exit("usage: python -m holdfast_cli.dev.lint {ansible-lint,mkdocs,mypy,ruff,shellcheck,yamllint} ...")
    sys.exit(max(subprocess.run(command, cwd=paths.ROOT).returncode != 0 for command in chosen))
