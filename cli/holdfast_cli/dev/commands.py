"""The command lines that the stages and the proofs have in common."""

from holdfast_ops import paths

PYTHON = f"{paths.VENV}/bin/python"
#: The tests outside app/ that can share one pytest process.
TOOLING = tuple(f"tests/{name}" for name in ("cli", "playbooks", "plugins", "roles", "runbooks"))
#: The roles with a Molecule scenario of their own.
ROLE_SCENARIOS = ("baseline", "firewall", "docker_engine", "pki", "redis_node", "edge")


def tool(name: str, *arguments: str) -> list[str]:
    return [f"{paths.VENV}/bin/{name}", *arguments]


def pytest(*arguments: str) -> list[str]:
    return [PYTHON, "-m", "pytest", "-q", "-ra", "--color=no", "--durations=20", *arguments]


def bounded(*arguments: str) -> list[str]:
    """pytest with a time limit for each test, so that one that hangs fails with its name and stack."""
    return pytest("--timeout=600", *arguments)


def molecule(*scenarios: str) -> list[str]:
    """The command that tests these scenarios in order.

    The lab's scenarios use a lab that is up, or create one and remove it.
    """
    return tool("molecule", "test", *(word for name in scenarios for word in ("-s", name)))
