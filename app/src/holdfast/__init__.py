"""Holdfast: a key-value service that can be asked for either side of the CAP trade."""

__version__ = "0.2.0"  # of every package and image
