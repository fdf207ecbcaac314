"""A role skips Compose only if its containers are running, healthy and up to date.

The sample output is from Compose 2.26.
"""

from types import SimpleNamespace

import pytest

from tests.support.role_modules import load

MODULE = load("_common", "compose_status")


def events(**states: str) -> str:
    return "".join(f" DRY-RUN MODE -  Container {name}  {state}\n" for name, state in states.items())


BOTH = events(metrics="Running", node_metrics="Running")


@pytest.mark.parametrize(
    ("plan", "not_healthy", "current"),
    [
        ((0, "", BOTH), "", True),
        ((0, "", BOTH), "edge\n", True),
        ((0, "", BOTH), "edge\nmetrics\n", False),
        ((0, "", events(metrics="Running", node_metrics="Creating")), "", False),
        ((0, "", events(metrics="Running")), "", False),
        ((0, "", BOTH + "WARN[0000] Found orphan containers\n"), "", False),
        ((1, "", BOTH), "", False),
    ],
    ids=["current", "another is unhealthy", "unhealthy", "missing", "not mentioned", "unknown line", "error"],
)
def test_services_are_current_only_if_all_are_running_and_healthy(plan, not_healthy, current):
    module = SimpleNamespace(
        params={"project_src": "/opt/holdfast", "services": ["metrics", "node_metrics"]},
        run_command=lambda command, **_: plan if "compose" in command else (0, not_healthy, ""),
    )
    assert MODULE.is_current(module, "docker") is current
