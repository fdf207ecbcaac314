"""Runs the pure algorithms in simulated worlds. SIMULATION_SEEDS (default 2000) scales the number of seeds."""
