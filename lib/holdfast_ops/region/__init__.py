"""Decisions about regions and their nodes."""
