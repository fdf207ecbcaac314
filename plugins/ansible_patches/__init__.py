"""Patches to ansible-core and Mitogen."""
