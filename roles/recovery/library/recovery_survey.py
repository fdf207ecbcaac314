#!/usr/bin/python
"""Finds each node's backup in its host's repository, without writing anything there."""

from __future__ import annotations

import contextlib
import io
import json
import os
import tarfile
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.recovery_repository import Damaged, Repository, RepositoryError, seconds

DOCUMENTATION = """
module: recovery_survey
short_description: Reads and checks the backups from which a deployment can be recovered
description: Needs only restic. A repository that cannot be read is a result, not a failure.
options:
  access: {type: dict, required: true, description: "The repository's address and credentials, as the lookup recovery_kit gives them."}
  nodes: {type: list, elements: dict, required: true, description: "The nodes of both regions, each with name and host."}
  to: {type: str, default: newest, description: "A time such as 2026-05-01T10:14:59Z, or newest."}
  contents: {type: bool, default: true, description: "Whether to read the backups, or only list them."}
author: Holdfast
"""
EXAMPLES = "- recovery_survey: {access: {repository: /srv/holdfast/restic, repository_password: x}, nodes: [{name: db_g1, host: a1}]}"
RETURN = """
backups:
  type: list
  returned: success
  description: >-
    For each node its host and name, and either problem and kind (the exception's class), or uploaded (Unix time of the newest snapshot)
    and, with contents, newest and chosen. These two are backup sets with moment and facts; chosen is the first that covers to, or null.
"""

#: Larger snapshots are verified when they are restored: downloading them twice would delay the recovery.
CHECKED_BYTES = 1 << 30
FACTS = ("guard", "role", "keys", "sentinel")
Record = dict[str, Any]


def backup_sets(repository: Any, snapshot: Record) -> list[Record]:
    """Oldest first. The format is that of app/src/holdfast/backup/sets.py."""
    found = []
    with tarfile.open(fileobj=io.BytesIO(repository.read(snapshot["id"], f"{os.path.commonpath(snapshot['paths'])}/sets"))) as archive:
        for member in archive:
            if not os.path.basename(member.name).startswith(".") and (file := archive.extractfile(member)):
                with contextlib.suppress(ValueError, IndexError, KeyError):  # a restore skips a damaged set too
                    made = json.loads(file.read().splitlines()[1])
                    found.append({"moment": made["moment"], "facts": {name: made["facts"].get(name) for name in FACTS}})
    if not found:
        raise Damaged(f"snapshot {snapshot['short_id']} in {repository.url} has no readable backup set")
    return sorted(found, key=lambda made: made["moment"])


def choose(repository: Any, snapshots: list[Record], to: str) -> Record:
    newest = backup_sets(repository, snapshots[-1])[-1]
    if to == "newest":
        candidates = [(snapshots[-1], newest)]
    else:  # The first snapshot after that time may have been collected before it.
        later = [snapshot for snapshot in snapshots if seconds(snapshot["time"]) > seconds(to)][:2]
        candidates = [(snapshot, made) for snapshot in later for made in backup_sets(repository, snapshot) if made["moment"] >= seconds(to)]
    if not candidates:
        return {"newest": newest, "chosen": None}
    snapshot, chosen = candidates[0]
    if snapshot.get("summary", {}).get("total_bytes_processed", 0) <= CHECKED_BYTES:
        repository.check(snapshot["id"])
    return {"newest": newest, "chosen": chosen}


def survey(access: Mapping[str, str], node: Mapping[str, str], to: str, contents: bool) -> Record:
    repository, found = Repository(access, node["host"]), {"host": node["host"], "name": node["name"]}
    try:
        snapshots = repository.snapshots(node["name"])
        return found | {"uploaded": seconds(snapshots[-1]["time"])} | (choose(repository, snapshots, to) if contents else {})
    except RepositoryError as problem:
        return found | {"problem": str(problem), "kind": type(problem).__name__}


def main() -> None:
    plain = {name: {"type": "str", "no_log": False} for name in ("repository", "host_keys", "ca")}
    secret = {name: {"type": "str", "no_log": True} for name in ("repository_password", "s3_key_id", "s3_secret_key", "ssh_key")}
    module = AnsibleModule(
        argument_spec={
            "access": {"type": "dict", "required": True, "options": plain | secret},
            "nodes": {"type": "list", "elements": "dict", "required": True},
            "to": {"type": "str", "default": "newest"},
            "contents": {"type": "bool", "default": True},
        },
        supports_check_mode=True,
    )
    given = module.params
    access = {name: value for name, value in given["access"].items() if value is not None}
    with ThreadPoolExecutor(max_workers=6) as pool:  # sshd drops connections beyond ten that are still logging in
        backups = list(pool.map(lambda node: survey(access, node, given["to"], given["contents"]), given["nodes"]))
    module.exit_json(changed=False, backups=backups)


if __name__ == "__main__":
    main()
