"""Remembers results that Ansible computes again for every task and host, although they cannot change during a run."""

from __future__ import annotations

from collections.abc import Callable, Hashable
from typing import Any

from ansible.plugins.loader import PluginLoader, connection_loader, vars_loader


def memoize(owner: Any, method: str, key: Callable[..., Hashable | None], keep: Callable[[Any], Any] = lambda result: result) -> None:
    """Cache the results of `owner.method`. `key` computes the cache key from the call's arguments, or returns None to skip the cache."""
    compute, results = getattr(owner, method), {}

    def cached(*args: Any, **kwargs: Any) -> Any:
        if (name := key(*args, **kwargs)) is None:
            return compute(*args, **kwargs)
        if name not in results:
            results[name] = keep(compute(*args, **kwargs))
        return results[name]

    setattr(owner, method, cached)


def builtin_plugin(loader: Any, name: str, *args: Any, **kwargs: Any) -> Hashable | None:
    """Cache key for built-in plugins only. Other names may resolve differently once a role has added its directories."""
    return (loader, name, repr(args), repr(kwargs)) if name.startswith("ansible.builtin.") else None


def variables_files(loader: Any, path: str, entities: Any, cache: bool = True) -> Hashable | None:
    """Cache key for group_vars and host_vars. Ansible reads each file only once, but merges them again for every task."""
    return (loader, path, *((type(entity), entity.name) for entity in entities)) if cache and isinstance(entities, list) else None


def apply() -> None:
    memoize(PluginLoader, "find_plugin_with_context", builtin_plugin)
    memoize(
        PluginLoader, "_load_config_defs", lambda loader, name, module, path: (loader, name, path)
    )  # otherwise a plugin without options has its YAML parsed on every load
    memoize(connection_loader, "all", lambda path_only=False, **_: tuple(connection_loader._get_paths()) if path_only else None, list)
    memoize(vars_loader.get("ansible.builtin.host_group_vars"), "get_vars", variables_files)
