"""Filters that choose the images to rebuild for security updates, from the output of files/inspect.sh."""

import re
from collections.abc import Mapping, Sequence
from typing import Any

Lock = Mapping[str, Any]  # images.lock.yml
Versions = Sequence[Mapping[str, Any]]  # the rolled-back entries of versions.lock.yml


def rolled_back(name: str, locked: Lock, left: Versions) -> dict[str, str]:
    """Returns {image: version} for the other builds that have the same sources as the locked image, and were rolled
    back.
    """
    sources = locked.get("sources", {}).get(name)
    builds = {one["images"][name]: one["version"] for one in left if sources and one["sources"].get(name) == sources}
    return {image: version for image, version in builds.items() if image != locked[name]}


def images_to_inspect(names: Sequence[str], locked: Lock, left: Versions) -> list[str]:
    return [image for name in names for image in (locked[name], *rolled_back(name, locked, left))]


def image_updates(
    names: Sequence[str], locked: Lock, left: Versions, contents: Mapping[str, str]
) -> dict[str, list[str]]:
    """Returns the names of the images to rebuild (`rebuild`), and the reasons (`lines`).

    `contents` maps each image to the output of inspect.sh. An image is not rebuilt if a rolled-back build of it has no
    pending updates, because the rebuild would reproduce that build.
    """
    pending = {image: re.findall(r"(?m)^pending\t(\S+)", output) for image, output in contents.items()}
    rebuild, lines = [], []
    for name in sorted(names):
        packages = ", ".join(pending[locked[name]])
        tried = [version for image, version in rolled_back(name, locked, left).items() if pending.get(image) == []]
        if not packages:
            lines.append(f"{name} has no pending security update.")
        elif tried:
            retry = f"holdfast-deploy run deploy -i INVENTORY -e to={tried[0]} -e 'reason=\"retry after a rollback\"'"
            lines.append(
                f"{name} is not rebuilt: its updates ({packages}) were rolled back with version {tried[0]}. To retry: "
                f"{retry}"
            )
        else:
            rebuild.append(name)
            lines.append(f"{name} is rebuilt for updates of {packages}.")
    return {"rebuild": rebuild, "lines": lines}


def redis_series(output: str) -> str:
    """The Redis release series, such as 8.0, within which file formats are stable. Empty for an image without Redis."""
    return "".join(re.findall(r"(?m)^deb\tredis-server\t(?:\d+:)?(\d+\.\d+)", output))


def rolled_back_sources(hashes: Mapping[str, str], locked: Lock, left: Versions) -> dict[str, Mapping[str, Any]]:
    """Returns {name: version} for the images whose current sources differ from the locked ones and belong to a
    rolled-back version.
    """
    changed = {
        name: digest
        for name, digest in hashes.items()
        if name in locked and locked.get("sources", {}).get(name) != digest
    }
    return {
        name: version for version in left for name, digest in version["sources"].items() if changed.get(name) == digest
    }


FILTERS = {
    "images_to_inspect": images_to_inspect,
    "image_updates": image_updates,
    "redis_series": redis_series,
    "rolled_back_sources": rolled_back_sources,
}
