"""`holdfast agent`: the process on each zone host that carries out an automatic failover."""
