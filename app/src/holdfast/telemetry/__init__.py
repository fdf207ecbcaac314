"""Operational logs, the audit log and metrics."""
