"""Reads the Ansible internals that the runbook callback needs. Call `require_tested` first."""

from __future__ import annotations

from typing import Any

from ansible.utils import vars as ansible_vars


def load_extra_vars(loader: Any) -> dict[str, Any]:
    """The -e arguments.

    Ansible caches this dictionary and every play reads it, so changes to it apply to the whole run.
    """
    cached: dict[str, Any] = ansible_vars.load_extra_vars(loader)
    return cached


def custom_stats(result: Any) -> dict[str, Any]:
    """The data of a `set_stats` task, unmasked.

    Callbacks get results with every known secret replaced, even inside other words. A password such as "holdfast"
    would corrupt the lock's path and the rollback steps.
    """
    stats = result._CallbackTaskResult__utr.stats
    return dict((stats or {}).get("data", {}))
