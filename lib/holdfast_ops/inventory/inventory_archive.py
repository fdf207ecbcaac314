"""The copy of an inventory that a deployment stores in its backup repository: gzipped JSON, which the caller
encrypts.
"""

import base64
import gzip
import hashlib
import json
import os
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from .inventory_files import GIT_FILES

#: The archive's restic repository under backup_repository, and its file name. The underscore avoids a clash with a
#: host's repository.
REPOSITORY, FILE = "_inventory", "inventory.vault"
#: The entries to archive when -i names a file, whose directory may also hold unrelated files.
PARTS = ("group_vars", "host_vars", "pki", "operators", "templates", "images.lock.yml", "versions.lock.yml", "sbom")
#: Entries that are not archived: replacement hosts have new SSH keys, and playbooks/monitoring.yml regenerates its
#: files.
SKIPPED = ("known_hosts", "known_hosts.old", "monitoring")
#: Entries that every rollout rewrites. Outdated copies in the archive do no harm, because a recovery rebuilds the
#: images.
GENERATED = ("images.lock.yml", "versions.lock.yml", "sbom")
#: Where files that the inventory refers to outside its directory are unpacked. Ansible skips hidden directories.
OUTSIDE = ".outside"


@dataclass(frozen=True)
class Archive:
    """The contents of an inventory archive.

    `files` maps relative paths to (is executable, Base64 content). Files from outside the inventory's directory are
    archived as .outside/NAME, and `outside` maps each NAME to its original path.
    """

    holdfast: str
    hosts: list[str]
    files: dict[str, tuple[bool, str]]
    outside: dict[str, str]

    @classmethod
    def of(
        cls, directory: Path, sources: Sequence[Path], referenced: dict[str, Path], hosts: list[str], holdfast: str
    ) -> "Archive":
        """Archive an inventory.

        `sources` are the -i arguments; `referenced` maps variables to their files. Raises OSError.
        """
        parts = [*directory.iterdir()] if directory in sources else [directory / name for name in PARTS]
        others = {f"inventory-{source.name}": source for source in sources if source != directory} | referenced
        parts += [path for path in others.values() if path.is_relative_to(directory)]
        found = {
            str(file.relative_to(directory)): file
            for part in parts
            if part.name not in SKIPPED
            for file in _files(part)
        }
        found = {
            name: file
            for name, file in found.items()
            if not name.startswith(".") or name in GIT_FILES or file in others.values()
        }
        outside = {name: path for name, path in others.items() if not path.is_relative_to(directory) and path.exists()}
        found |= {
            str(Path(OUTSIDE, name, file.relative_to(path))): file
            for name, path in outside.items()
            for file in _files(path)
        }
        files = {
            name: (bool(file.stat().st_mode & 0o100), base64.b64encode(file.read_bytes()).decode())
            for name, file in found.items()
        }
        return cls(
            holdfast, sorted(hosts), dict(sorted(files.items())), {name: str(path) for name, path in outside.items()}
        )

    @classmethod
    def loads(cls, data: bytes) -> "Archive":
        fields = json.loads(gzip.decompress(data))
        return cls(fields["holdfast"], fields["hosts"], fields["files"], fields["outside"])

    def dumps(self) -> bytes:
        return gzip.compress(json.dumps(asdict(self)).encode())

    def digests(self) -> list[str]:
        """Two digests: one of the files that a recovery needs, and one of the whole archive.

        Both are the same in every clone.
        """
        shared = {
            name: file
            for name, file in self.files.items()
            if name not in ("kit.ini", *GIT_FILES) and not name.endswith(".token")
        }
        files = {name: (executable, _with_lf(data)) for name, (executable, data) in shared.items()}
        needed = {name: file for name, file in files.items() if Path(name).parts[0] not in GENERATED}
        return [hashlib.sha256(json.dumps(part).encode()).hexdigest()[:32] for part in (needed, [files, self.holdfast])]

    def unpack(self, directory: Path) -> None:
        for name, (executable, data) in self.files.items():
            (directory / name).parent.mkdir(parents=True, exist_ok=True)
            (directory / name).touch(mode=0o700 if executable else 0o600)
            (directory / name).write_bytes(base64.b64decode(data))


def _with_lf(encoded: str) -> str:
    """Convert CRLF to LF in Base64-encoded content, to undo Git's core.autocrlf.

    Like Git, leave binary files unchanged.
    """
    data = base64.b64decode(encoded)
    return encoded if b"\0" in data else base64.b64encode(data.replace(b"\r\n", b"\n")).decode()


def _files(path: Path) -> Iterator[Path]:
    """The files under `path`. Follows symlinks, because their targets would be lost with this machine too."""
    if path.is_file():
        yield path
    elif not path.name.startswith(".") and path.name != "__pycache__":
        for parent, directories, names in os.walk(path, followlinks=True):
            directories[:] = [name for name in directories if not name.startswith(".") and name != "__pycache__"]
            yield from (file for name in names if not name.startswith(".") and (file := Path(parent, name)).is_file())
