"""Real nodes and service processes on loopback, and checkers for what clients see."""
