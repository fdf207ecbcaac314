"""`holdfast slow`: measures each component and finds the one that causes high latency."""
