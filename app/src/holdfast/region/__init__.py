"""`holdfast region`: decides which of two regions is active, and performs failover and switchover."""
