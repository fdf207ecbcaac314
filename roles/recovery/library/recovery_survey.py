#!/usr/bin/python
"""Finds each node's backup in its host's repository, without writing anything there.

Needs only restic. A repository that cannot be read is a result, not a failure.

Returns:
    backups (list): For each node its host and name, and either problem, kind (the exception's class) and fix, or
        listing (a digest of the snapshot IDs), uploaded (Unix time of the newest snapshot) and, with contents, newest
        and chosen. These two are backup sets with moment and facts; chosen is the first that covers to, or null. With
        them comes certificate: the edges' chain from an ACME server, or empty.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import re
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.holdfast_repository import Damaged, Empty, RepositoryError, opened, seconds

PLAIN_ACCESS = {name: {"type": "str", "no_log": False} for name in ("repository", "host_keys", "ca")}
SECRET_ACCESS = {
    name: {"type": "str", "no_log": True} for name in ("repository_password", "s3_key_id", "s3_secret_key", "ssh_key")
}
ARGUMENT_SPEC = {
    # The repository's address and credentials, as the lookup recovery_kit gives them.
    "access": {"type": "dict", "required": True, "options": PLAIN_ACCESS | SECRET_ACCESS},
    # the nodes of both regions, each with name and host
    "nodes": {"type": "list", "elements": "dict", "required": True},
    "to": {"type": "str", "default": "newest"},  # a time such as 2026-05-01T10:14:59Z, or newest
    "contents": {"type": "bool", "default": True},  # whether to read the backups, or only list them
    # an earlier result, which is reused where the snapshots are the same
    "earlier": {"type": "list", "elements": "dict", "default": []},
}

#: Snapshots up to this size are verified now. Larger ones are verified during the restore, because a second download
#: would delay the recovery.
CHECKED_BYTES = 64 << 20
FACTS = ("guard", "role", "keys", "sentinel")
CERTIFICATE = r"-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\n]+-----END CERTIFICATE-----\n"
SETTINGS = {
    "repository": "backup_repository",
    "repository_password": "vault_backup_repository_password",
    "login": "the credentials in backup_access",
    "identity": "backup_access.host_keys or backup_ca_file",
}
Record = dict[str, Any]


def download(repository: Any, snapshot: Record, verify: bool) -> tuple[list[Record], str]:
    """Downloads a snapshot's backup sets (app/src/holdfast/backup/sets.py), oldest first, and the edge's certificate
    chain.

    Without `verify`, damaged packs are skipped.
    """
    store, found = os.path.commonpath(snapshot["paths"]), []
    size = snapshot.get("summary", {}).get("total_bytes_processed")  # restic before 0.17 does not report it
    wanted = store if verify and size is not None and size <= CHECKED_BYTES else f"{store}/sets"
    with tempfile.TemporaryDirectory(dir=repository.directory) as target:
        try:  # use `restic restore`, because `restic dump` would fetch one file at a time
            repository.run("restore", snapshot["id"], "--include", wanted, "--target", target)
        except Damaged:
            if verify:
                raise
        for file in filter(Path.is_file, Path(f"{target}{store}/sets").glob("[0-9]*.json")):
            with contextlib.suppress(ValueError, IndexError, KeyError):  # a restore skips a damaged set too
                made = json.loads(file.read_bytes().splitlines()[1])
                found.append({"moment": made["moment"], "facts": {name: made["facts"].get(name) for name in FACTS}})
        chain = Path(f"{target}{store}/sets/public_chain.pem")
        certificate = "".join(re.findall(CERTIFICATE, chain.read_text(errors="replace"))) if chain.is_file() else ""
    if not found:
        raise Damaged(f"snapshot {snapshot['short_id']} in {repository.url} has no readable backup set")
    return sorted(found, key=lambda made: made["moment"]), certificate


def choose(repository: Any, snapshots: list[Record], to: str) -> Record:
    sets, certificate = download(repository, snapshots[-1], verify=to == "newest")
    found = {"newest": sets[-1], "certificate": certificate}
    if to == "newest":
        return found | {"chosen": sets[-1]}
    # Try two snapshots: the first one uploaded after the target time may hold data that was collected before that time.
    later = [snapshot for snapshot in snapshots if seconds(snapshot["time"]) > seconds(to)][:2]
    covering = (
        made
        for snapshot in later
        for made in download(repository, snapshot, verify=True)[0]
        if made["moment"] >= seconds(to)
    )
    return found | {"chosen": next(covering, None)}


def failed(problem: Any) -> Record:
    return {"problem": str(problem), "kind": type(problem).__name__, "fix": problem.fix.format(**SETTINGS)}


def digest(snapshot_ids: Iterable[str]) -> str:
    return hashlib.sha256(" ".join(sorted(snapshot_ids)).encode()).hexdigest()


def survey_node(repository: Any, snapshots: list[Record], name: str, to: str, contents: bool) -> Record:
    if not (own := [snapshot for snapshot in snapshots if name in snapshot.get("tags", [])]):
        return failed(Empty(f"{repository.url} has no snapshot of {name}"))
    found = {"listing": digest(snapshot["id"] for snapshot in snapshots), "uploaded": seconds(own[-1]["time"])}
    try:
        return found | (choose(repository, own, to) if contents else {})
    except RepositoryError as problem:
        return failed(problem)


def survey(
    access: Mapping[str, str], nodes: Sequence[Record], to: str, contents: bool, earlier: Sequence[Record]
) -> list[Record]:
    """Reads all hosts' repositories at the same time, and the snapshots and index of each only once."""

    def survey_host(host: str) -> list[Record]:
        names, known = (
            [node["name"] for node in nodes if node["host"] == host],
            [node for node in earlier if node["host"] == host],
        )
        try:
            with opened(access, host) as repository, ThreadPoolExecutor() as pool:
                if known and known[0].get("listing") == digest(repository.run("list", "snapshots").decode().split()):
                    return known
                index = pool.submit(repository.run, "list", "blobs") if contents else None  # fills the cache meanwhile
                snapshots = repository.snapshots()
                if index:
                    index.result()
                results = list(pool.map(lambda name: survey_node(repository, snapshots, name, to, contents), names))
        except RepositoryError as problem:
            results = [failed(problem)] * len(names)
        return [{"host": host, "name": name} | result for name, result in zip(names, results, strict=True)]

    with ThreadPoolExecutor(max_workers=len(nodes) or 1) as hosts:
        return [
            node for found in hosts.map(survey_host, dict.fromkeys(node["host"] for node in nodes)) for node in found
        ]


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    given = module.params
    access = {name: value for name, value in given["access"].items() if value is not None}
    module.exit_json(
        changed=False, backups=survey(access, given["nodes"], given["to"], given["contents"], given["earlier"])
    )


if __name__ == "__main__":
    main()
