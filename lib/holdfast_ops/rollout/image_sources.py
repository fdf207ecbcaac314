"""Names an image by the hash of its sources, whoever builds it and wherever the checkout lies."""

import hashlib
import os
import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

#: Directories that are no sources: tests, caches, build output and the secrets of bin/quickstart.
IGNORED = re.compile(r"build|tests|benchmarks|__pycache__|\.secrets|\.[a-z_]+_cache|.+\.egg-info")


def source_files(context: Path) -> Iterator[Path]:
    """Hidden files and links are left out."""
    for directory, subdirectories, names in os.walk(context):
        subdirectories[:] = [name for name in subdirectories if not IGNORED.fullmatch(name)]
        for name in names:
            file = Path(directory, name)
            if not (name.startswith(".") or name.endswith(".pyc") or file.is_symlink()) and file.is_file():
                yield file


def source_hash(context: Path, base_image: str) -> str:
    """Lock files record this hash, so a change to its input would rebuild every image."""
    listing = sorted(
        (str(file.relative_to(context)), hashlib.sha256(file.read_bytes()).hexdigest())
        for file in source_files(context)
    )
    return hashlib.sha256(f"{listing}{base_image}".encode()).hexdigest()


def source_hashes(images: Sequence[Mapping[str, str]], base_image: str) -> dict[str, str]:
    return {image["name"]: source_hash(Path(image["context"]).expanduser(), base_image) for image in images}


FILTERS = {"source_hashes": source_hashes}
