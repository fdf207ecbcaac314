"""Runs the pure algorithms in simulated worlds. seeds.py chooses the seeds."""

import pytest

from app.tests.simulation.seeds import FIRST, WANTED


@pytest.fixture(autouse=True)
def show_how_to_repeat(request) -> None:
    """pytest shows this with any failure, including one that no single seed causes."""
    test = f"{request.path}::{request.node.name}"
    print(f"repeat this run: SIMULATION_SEEDS={WANTED} SIMULATION_FIRST_SEED={FIRST} pytest '{test}'")
