"""The command lines that the stages and the proofs have in common."""

from .. import paths

PYTHON = f"{paths.VENV}/bin/python"
#: The tests outside app/ that can share one pytest process.
TOOLING = tuple(f"tests/{name}" for name in ("cli", "playbooks", "plugins", "roles", "runbooks"))


def tool(name: str, *arguments: str) -> list[str]:
    return [f"{paths.VENV}/bin/{name}", *arguments]


def pytest(*arguments: str) -> list[str]:
    return [PYTHON, "-m", "pytest", "-q", "-ra", "--color=no", "--durations=20", *arguments]


def molecule(without: tuple[str, ...]) -> list[str]:
    """All scenarios but these, on a lab that is up, or on one that it makes and removes."""
    return tool("molecule", "test", "--all", *(word for name in without for word in ("--exclude", name)))
