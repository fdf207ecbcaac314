"""Holdfast: a key-value service with a consistent (CP) mode and an available (AP) mode."""

__version__ = "0.5.0"  # shared by all packages and images
