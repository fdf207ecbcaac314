"""Helpers that more than one test directory uses. The others live beside their tests."""

from pathlib import Path

#: The top of the checkout.
ROOT = Path(__file__).resolve().parents[2]
