"""Compares a change with the running system, and names what it would harm. See docs/changes.md."""
