"""Recognises the separate lock addresses of other state servers, such as GitLab's <state>/lock. Pure.

A lock request does not name its state, and servers disagree: a/lock belongs to a on some, and to a/state on others.
It may also be a new state's own key. So a lock is always taken at the key that it names. A save or an unlock, which
has the lock's ID, then looks for it.
"""

from __future__ import annotations

import re
from collections.abc import Callable

_CERTAIN = re.compile(r"[/.](un|tf)?lock/?$", re.IGNORECASE)
#: These also occur in the names of states, such as door-lock.
_POSSIBLE = re.compile(r"[-_./](un)?locks?(?=/|$)|^(un)?locks?/|/$", re.IGNORECASE)


def intended_key(key: str, has_state: Callable[[str], bool]) -> str | None:
    """If ``key`` looks like the lock address of another key, return that key. A key with a state never does."""
    marker = _CERTAIN.search(key) or _POSSIBLE.search(key)
    if marker is None or has_state(key):
        return None
    other = key[: marker.start()] + key[marker.end() :]
    return other if other and (marker.re is _CERTAIN or has_state(other)) else None


def lock_keys(key: str) -> list[str]:
    """The keys at which a run with a separate lock address may have locked the state ``key``, most likely first."""
    parent, slash, name = key.rpartition("/")
    found = [key + suffix for suffix in ("/lock", ".lock", "/lock/", ".tflock", "/")]
    for word in ("lock", "locks"):
        found += [f"{key}{separator}{word}" for separator in "/.-_"]
        found += [f"{parent}{slash}{word}", f"{parent}{slash}{word}/{name}", f"{word}/{key}"]
    found.append(f"{key.removesuffix('.tfstate')}.lock")
    return [each for each in dict.fromkeys(found) if each != key]
