"""Helpers for the tests on the lab, in molecule/tests."""
