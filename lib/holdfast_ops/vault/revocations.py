"""Finds revoked tokens that are back in the inventory.

Git cannot merge an encrypted file, so a resolved conflict or a revert can restore a token with no visible diff. A list
of revocations in the inventory would be reverted with it. The evidence is therefore the vault's Git history, and the
hosts' records of removed tokens.
"""

import shlex
from collections.abc import Collection, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml

from .. import paths
from ..checkout import MAX_COMMITS, git
from ..errors import Problem
from .file import Vault
from .keys import Key

Entry = Mapping[str, Any]
#: A token's fingerprint is this many digits of its hash, here and in the hosts' records.
DIGITS = 12


def from_history(vault: Path, variable: str, keys: Sequence[Key]) -> dict[str, str]:
    """Map each revoked token's fingerprint to the commit that removed it from the list `variable`.

    Versions of the vault that `keys` cannot open are skipped.
    """
    vault = vault.resolve()
    changes = _changes(vault) if vault.is_file() else []
    if not changes:
        return {}
    wanted = "".join({f"{blob}\n" for _, blobs in changes for blob in blobs if blob.strip("0")})
    versions = (git(vault.parent, "cat-file", "--batch=\x01%(objectname)", stdin=wanted) or "").split("\x01")[1:]
    tokens = {
        blob: _fingerprints(vault, variable, keys, text)
        for blob, _, text in (version.partition("\n") for version in versions)
    }
    revoked: dict[str, str] = {}
    for commit, (*parents, result) in changes:
        if remaining := tokens.get(result):
            # A merge that only drops one side's new token revokes nothing.
            before = set.intersection(*(tokens.get(parent, set()) for parent in parents))
            revoked |= dict.fromkeys(before - remaining, f"commit {commit}")
    return revoked


def check(entries: Iterable[Entry], revoked: Mapping[str, str], reinstated: Collection[str], inventory: str) -> None:
    """Raise a Problem if `entries` contains a revoked token that was not reinstated.

    `revoked` maps fingerprints to what removed them, such as a commit. `reinstated` has the NAME:FINGERPRINT labels of
    tokens that were brought back on purpose.
    """
    # compare only fingerprints, because a rotation renames tokens
    allowed = {label.rpartition(":")[2] for label in reinstated}
    names = {str(entry.get("sha256"))[:DIGITS]: str(entry.get("name")) for entry in entries}
    if returned := {digest: name for digest, name in names.items() if digest in revoked and digest not in allowed}:
        listed = ", ".join(f"{name} (removed by {revoked[digest]})" for digest, name in returned.items())
        revoke = " && ".join(
            shlex.join([paths.DEPLOY, "token", "revoke", name, "-i", inventory]) for name in returned.values()
        )
        labels = [*reinstated, *(f"{name}:{digest}" for digest, name in returned.items())]
        raise Problem(
            f"revoked tokens are back in the inventory, as happens after a merge or a revert: {listed}",
            (
                f"restore the newer vault, or run `{revoke}`. To keep them, set `reinstated_tokens: "
                f"{labels}` in the inventory"
            ),
        )


def _changes(vault: Path) -> list[tuple[str, list[str]]]:
    """Each commit that changed the vault, with the blob IDs of its parents' versions and then its own."""
    directory = vault.parent
    # The branch's reflog still has the commits that a rebase, a reset or a forced push dropped.
    branch = (git(directory, "symbolic-ref", "HEAD") or "HEAD").strip()
    earlier = git(directory, "rev-list", "--walk-reflogs", branch, "--") or ""
    merging = git(directory, "rev-parse", "--verify", "MERGE_HEAD") or ""
    options = ["--full-history", "--simplify-merges", f"--max-count={MAX_COMMITS}", "--stdin", "HEAD"]
    commits = git(directory, "rev-list", *options, "--", vault.name, stdin=earlier + merging) or ""
    changes, commit = [], ""
    for line in (
        git(directory, "diff-tree", "--stdin", "-r", "-c", "--raw", "--", vault.name, stdin=commits) or ""
    ).splitlines():
        if line.startswith(":"):  # the modes, as many blob IDs, the status, a tab and the path
            fields = line.partition("\t")[0].split()[:-1]
            changes.append((commit, fields[len(fields) // 2 :]))
        else:
            commit = line[:12]
    return changes


def _fingerprints(vault: Path, variable: str, keys: Sequence[Key], content: str) -> set[str]:
    try:
        text = Vault(vault, keys, content.encode(errors="surrogateescape")).normalized()
        return {entry["sha256"][:DIGITS] for entry in yaml.load(text, yaml.BaseLoader)[variable]}  # noqa: S506 - builds only strings
    except (Problem, yaml.YAMLError, KeyError, TypeError):
        return set()
