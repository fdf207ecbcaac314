"""CP mode: linearizable registers on a majority of the region's nodes."""
