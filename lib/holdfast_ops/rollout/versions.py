"""Filters for the version history, and for the current and target versions. Pure: no I/O, no clock."""

import re
from collections.abc import Mapping, Sequence
from typing import Any, TypedDict

from .app_version import AppVersion, with_defaults

HISTORY_LENGTH = 10


class Rollback(TypedDict):
    at: str
    run: str
    why: str


class Version(TypedDict, total=False):
    """An entry of `versions_file`, which lists them newest first. {} stands for no version."""

    version: str  # its name
    images: dict[str, str]  # the references of `app` and `edge`
    sources: dict[str, str]  # their source hashes
    settings: dict[str, dict[str, Any]]  # role app's variables by host, with the default under `all`
    since: str  # when its rollout completed, if it did
    left: Rollback  # only if it was rolled back


class HostState(TypedDict):
    images: dict[str, list[str]]  # all references in use, for `app` and `edge`
    settings: dict[str, Any]
    version: str  # according to the Compose file
    containers: dict[str, str]  # name -> version


class Redeployment(TypedDict, total=False):
    version: str
    left: Rollback
    runs: dict[str, Any]  # the current values of the variables that would change


Choice = TypedDict("Choice", {"from": Version, "to": Version})


def settings_of(version: Version, host: str) -> dict[str, Any]:
    settings = version["settings"]
    return settings.get(host) or settings["all"]


def versions_here(lines: Sequence[str], given: AppVersion) -> HostState:
    """A host's state, from one `name image version` line per container and the result of the filter app_version.

    Ignores surplus app instances that are still running.
    """
    replicas = int(given.get("settings", {}).get("app_replicas", 0))
    numbers = {f"app_{mode}_{number}" for mode in ("cp", "ap") for number in range(1, replicas + 1)}
    rows = [[*line.split(" "), ""][:3] for line in lines]
    rows = [row for row in rows if row[0] in numbers or not re.match("app_[ca]p_", row[0])]
    parts = {"app": "app_", "edge": "edge"}
    images = {
        part: sorted({image for name, image, _ in rows if name.startswith(prefix)}) for part, prefix in parts.items()
    }
    versions = {name: version for name, _, version in rows if name.startswith("app_")}
    return {
        "images": images,
        "settings": given.get("settings", {}),
        "version": given.get("version", ""),
        "containers": versions,
    }


def versions_behind(here: HostState, version: str, images: Mapping[str, str]) -> list[str]:
    """The images that the host still needs to deploy. Includes "app" if only its settings differ."""
    behind = [name for name, image in images.items() if here["images"][name] != [image]]
    return behind if "app" in behind or set(here["containers"].values()) == {version} else ["app", *behind]


def _is_on(version: Version, host: str, here: HostState) -> bool:
    images = {name: [image] for name, image in version["images"].items()}
    return bool(here["images"] == images and here["settings"] == settings_of(version, host))


def versions_running(hosts: Mapping[str, HostState], known: Sequence[Version], locked: Mapping[str, Any]) -> Version:
    """The current version. After an interrupted rollout, this is the version of the hosts that it did not reach."""
    recorded = versions_current(known)
    if recorded and any(_is_on(recorded, host, here) for host, here in hosts.items()):
        return recorded
    whole = [here for here in hosts.values() if all(len(images) == 1 for images in here["images"].values())]
    last = (whole or list(hosts.values()))[-1]
    return versions_made(
        hosts, {name: found[0] for name, found in last["images"].items() if found}, locked, last["version"]
    )


def versions_made(
    hosts: Mapping[str, HostState | AppVersion], images: Mapping[str, str], locked: Mapping[str, Any], name: str = ""
) -> Version:
    """Builds a version from these images and the hosts' settings.

    ``locked`` is images_locked, which has the source hashes.
    """
    first = next(iter(hosts.values()))
    own = {host: here["settings"] for host, here in hosts.items() if here["settings"] != first["settings"]}
    sources = {
        part: made
        for part, made in locked.get("sources", {}).items()
        if part in images and locked.get(part) == images[part]
    }
    called = name or first["version"] or images["app"].rpartition(":")[2][:8]
    return {
        "version": called,
        "images": dict(images),
        "sources": sources,
        "settings": {"all": first["settings"], **own},
    }


def same(one: Version, other: Version) -> bool:
    return bool((one["images"], one["settings"]) == (other["images"], other["settings"]))


def is_rolled_back(version: Version) -> bool:
    return version.get("left") is not None


def versions_current(known: Sequence[Version]) -> Version:
    """The current version according to the history, or {}."""
    return next((one for one in known if one.get("since") is not None and not is_rolled_back(one)), Version())


def versions_chosen(
    hosts: Mapping[str, HostState], known: Sequence[Version], locked: Mapping[str, Any], wanted: str
) -> Choice:
    """Returns {from, to}: the current version, and the one named `wanted` ({} if there is none).

    `previous` names the version before the current one. During an unfinished rollback, it still names that rollback's
    target.
    """
    running, current = versions_running(hosts, known, locked), versions_current(known)
    if wanted == "previous":
        left = next(
            (one for one in known if is_rolled_back(one) and any(_has(here, one) for here in hosts.values())), None
        )
        if left and current:
            return {"from": left, "to": current}
        return {"from": running, "to": versions_current([one for one in known if not same(one, running)])}
    # Versions that differ only in the edge image share a name.
    named = (
        [one for one in known if wanted == one["version"] or wanted.endswith("-" + one["version"])] if wanted else []
    )
    # The image's hash alone names a version, unless that image ran with different settings.
    by_image = [one for one in known if one["version"].partition("-")[0] == wanted]
    named = named or (by_image if len({one["version"] for one in by_image}) == 1 else [])
    return {"from": running, "to": next((one for one in named if not same(one, running)), (named or [{}])[0])}


def _has(here: HostState, version: Version) -> bool:
    """Whether the host has a container of this version."""
    return version["version"] in here["containers"].values()


def versions_values(version: Version, host: str) -> dict[str, Any]:
    """The role variables that deploy this version on the host."""
    return {f"{name}_image": image for name, image in version["images"].items()} | with_defaults(
        settings_of(version, host)
    )


def versions_recorded(known: Sequence[Version], version: Version, at: str) -> list[Version]:
    """The history with `version` as current since `at`, and no longer marked as rolled back.

    Unchanged if it is already current.
    """
    current = versions_current(known)
    if current and same(current, version):
        return list(known)
    now: Version = {**version, "since": at}
    now.pop("left", None)
    return [now, *(one for one in known if not same(one, version))][:HISTORY_LENGTH]


def versions_left(known: Sequence[Version], version: Version, at: str, run: str, reason: str) -> list[Version]:
    """The history with `version` marked as rolled back."""
    rolled_back: Version = {**version, "left": {"at": at, "run": run, "why": reason}}
    return [rolled_back, *(one for one in known if not same(one, version))][:HISTORY_LENGTH]


def versions_again(known: Sequence[Version], settings: Mapping[str, Any], host: str) -> Redeployment:
    """The rolled-back version that `settings` would redeploy, or {}."""
    current = versions_current(known)
    if not current or settings == settings_of(current, host):
        return {}
    for one in known:
        if is_rolled_back(one) and settings == settings_of(one, host):
            given = with_defaults(settings)
            runs = {
                name: value
                for name, value in with_defaults(settings_of(current, host)).items()
                if given.get(name) != value
            }
            return {"version": one["version"], "left": one["left"], "runs": runs}
    return {}


FILTERS = {name: found for name, found in globals().items() if name.startswith("versions_")}
