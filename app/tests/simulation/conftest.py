"""Runs the pure algorithms in simulated worlds. SIMULATION_SEEDS (default 10000) scales the number of seeds."""
