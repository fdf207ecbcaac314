"""Adds days of backups to a restic repository within seconds. Running restic that often would take an hour.

Like a real backup, each adds a snapshot, an index, a pack of trees, and a pack with one set and one piece. Its snapshot
lists only those two files. The next real backup of the store finds every file already uploaded, so restoring it reads
all the packs. The format is that of restic's doc/design.rst.
"""

import base64
import hashlib
import json
import os
import struct
import subprocess
import time
from datetime import UTC, datetime
from pathlib import Path

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.poly1305 import Poly1305
from holdfast import moments
from holdfast.backup import sets

from tests.support import ROOT

#: Time between backups. By default the backup timer fires every three to four minutes.
INTERVAL_SECONDS = 210
THREE_DAYS = 72 * 3600 // INTERVAL_SECONDS
#: The AOF grows by about this much per second on a node with few writes.
WRITTEN_BYTES = 100
INCR = "appendonly.aof.1.incr.aof"
FACTS = {"guard": {"state": "member", "region_epoch": "1"}, "role": "master", "keys": 1, "sentinel": None}


def digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


class History:
    def __init__(self, repository: Path, password: str) -> None:
        self.repository, self._password = repository, password
        if not repository.exists():
            self.restic("init")
        key = json.loads(self.restic("--no-lock", "cat", "masterkey"))
        self._key, self._mac_k, self._mac_r = map(base64.b64decode, (key["encrypt"], key["mac"]["k"], key["mac"]["r"]))

    def restic(self, *arguments: str | Path) -> bytes:
        command = [ROOT / ".venv/bin/restic", "--no-cache", "--quiet", "--repo", self.repository, *arguments]
        return subprocess.run(
            command, env={"RESTIC_PASSWORD": self._password, "TZ": "UTC"}, check=True, stdout=subprocess.PIPE
        ).stdout

    def add(self, store: Path, count: int = THREE_DAYS) -> list[float]:
        """Write backups of the node `store.name` to `store` and the repository.

        Returns their times, which end two hours ago.
        """
        started, size = int(time.time()) - 7200 - count * INTERVAL_SECONDS, WRITTEN_BYTES * INTERVAL_SECONDS
        chain, times = f"{moments.stamp(started)}-000000", []
        (store / "files" / chain).mkdir(parents=True)
        for number in range(count):
            first, data = started + number * INTERVAL_SECONDS, os.urandom(size)
            marks = tuple(
                (first + second, number * size + second * WRITTEN_BYTES) for second in range(INTERVAL_SECONDS)
            )
            piece = sets.Piece(chain, INCR, number * size, (number + 1) * size, digest(data), marks)
            backup_set = sets.Set(
                first + INTERVAL_SECONDS,
                store.name,
                (chain, None, (INCR,)),
                piece.end,
                (),
                (),
                (piece,),
                (),
                None,
                FACTS,
            )
            (store / "files" / piece.path).write_bytes(data)
            self._upload(
                store,
                [sets.write(store, moments.stamp(backup_set.moment), backup_set), store / "files" / piece.path],
                backup_set.moment + 1,
            )
            times.append(backup_set.moment)
        return times

    def prepend(self, place: Path, count: int = THREE_DAYS) -> None:
        """Give each node a new snapshot: the content of its newest one, plus `count` earlier backups.

        The stores are rebuilt in `place`.
        """
        for snapshot in json.loads(self.restic("snapshots", "--json", "--latest=1")):
            store, when = (
                place / snapshot["tags"][0],
                time.gmtime(datetime.fromisoformat(snapshot["time"]).timestamp() + 1),
            )
            self.restic("restore", f"{snapshot['id']}:{os.path.commonpath(snapshot['paths'])}", "--target", store)
            self.add(store, count)
            marks = [f"--host={self.repository.name}", f"--tag={store.name}", time.strftime("--time=%F %T", when)]
            self.restic("backup", *marks, store / "sets", store / "files")

    def _upload(self, store: Path, files: list[Path], when: float) -> None:
        trees: list[bytes] = []

        def node(path: Path) -> dict:
            if path in files:
                return {
                    "type": "file",
                    "mode": 0o600,
                    "size": path.stat().st_size,
                    "content": [digest(path.read_bytes())],
                }
            names = sorted({file.parts[len(path.parts)] for file in files if file.is_relative_to(path)})
            trees.append(json.dumps({"nodes": [{"name": name, **node(path / name)} for name in names]}).encode())
            return {"type": "dir", "mode": 1 << 31 | 0o700, "subtree": digest(trees[-1])}

        snapshot = {
            "time": datetime.fromtimestamp(when, UTC).isoformat(),
            "tree": node(Path("/"))["subtree"],
            "tags": [store.name],
        }
        snapshot |= {"hostname": self.repository.name, "paths": [f"{store}/files", f"{store}/sets"]}
        index = {"packs": [self._pack("data", [file.read_bytes() for file in files]), self._pack("tree", trees)]}
        for directory, content in (("index", index), ("snapshots", snapshot)):
            self._save(directory, self._encrypt(json.dumps(content).encode()))

    def _pack(self, kind: str, blobs: list[bytes]) -> dict:
        body, header, entries = b"", b"", []
        for blob in blobs:
            encrypted = self._encrypt(blob)
            entries.append({"id": digest(blob), "type": kind, "offset": len(body), "length": len(encrypted)})
            header += struct.pack("<BI", kind == "tree", len(encrypted)) + bytes.fromhex(digest(blob))
            body += encrypted
        header = self._encrypt(header)
        return {"id": self._save("data", body + header + struct.pack("<I", len(header))), "blobs": entries}

    def _encrypt(self, data: bytes) -> bytes:
        nonce = os.urandom(16)
        encrypted = Cipher(algorithms.AES(self._key), modes.CTR(nonce)).encryptor().update(data)
        mac_key = self._mac_r + Cipher(algorithms.AES(self._mac_k), modes.ECB()).encryptor().update(nonce)
        return nonce + encrypted + Poly1305.generate_tag(mac_key, encrypted)

    def _save(self, directory: str, data: bytes) -> str:
        name = digest(data)
        (self.repository / directory / (name[:2] if directory == "data" else "") / name).write_bytes(data)
        return name
