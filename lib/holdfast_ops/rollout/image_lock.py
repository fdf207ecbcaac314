"""Compares images.lock.yml with the registry, and with `hashes`: the hash of each image's current sources."""

from collections.abc import Iterable, Mapping

from ..results import Result
from .image_updates import Lock


def _unchanged(names: Iterable[str], locked: Lock, hashes: Mapping[str, str]) -> list[str]:
    return [name for name in names if name in hashes and locked.get("sources", {}).get(name) == hashes[name]]


def current_images(responses: Iterable[Result], locked: Lock, hashes: Mapping[str, str]) -> list[str]:
    """The images that were built from the current sources, and that the registry has according to its `responses`."""
    present = [response["item"]["name"] for response in responses if response["status"] == 200]
    return _unchanged(present, locked, hashes)


def lost_images(missing: Iterable[str], locked: Lock, hashes: Mapping[str, str], registry: str) -> list[str]:
    """The `missing` images that need no build, because neither their sources nor the registry's address has changed."""
    return [name for name in _unchanged(missing, locked, hashes) if str(locked.get(name)).startswith(registry)]


FILTERS = {"current_images": current_images, "lost_images": lost_images}
