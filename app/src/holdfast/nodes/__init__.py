"""The Redis data layout, and all access to the nodes."""
