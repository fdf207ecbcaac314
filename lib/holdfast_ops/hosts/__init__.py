"""Hosts' access, networks, updates and replacement."""
