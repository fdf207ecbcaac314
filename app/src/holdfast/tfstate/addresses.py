"""Recognises the separate lock addresses of other state servers, such as GitLab's <state>/lock. Pure.

A lock request does not name its state, and servers disagree: a/lock belongs to a on some, and to a/state on others.
Locking the wrong key would let a run change resources and then fail to save, so such a lock is refused, not guessed.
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
