"""Plans a rollout: the order of containers, the summary for the operator, and what to probe."""

from collections.abc import Mapping, Sequence

from .versions import Version, is_rolled_back


def rollout_batches(replicas: int, others: Sequence[str]) -> list[list[str]]:
    """The containers to replace together: one instance per mode, while the rest serve. `others` join the last batch."""
    return [
        [f"app_cp_{number}", f"app_ap_{number}", *(others if number == replicas else [])]
        for number in range(1, replicas + 1)
    ]


def rollout_summary(
    outdated: Mapping[str, Sequence[str]], source: Version, target: Version, history: Sequence[Version]
) -> list[str]:
    """`outdated` has the images that each host still needs."""
    if not any(outdated.values()):
        return [f"Nothing to do: every host runs {target['version']}."]
    old, new = source.get("settings", {}).get("all", {}), target["settings"]["all"]
    rollbacks = [entry["left"] for entry in history if is_rolled_back(entry) and entry["version"] == target["version"]]
    return [
        f"From {source['version']} to {target['version']}",
        *(f"{host} gets {' and '.join(images)}" for host, images in outdated.items() if images),
        *(
            f"{name}: {old.get(name, 'not set')} becomes {value}"
            for name, value in new.items()
            if old.get(name, "") != value
        ),
        *(f"This version was rolled back at {rollback['at']}: {rollback['why']}" for rollback in rollbacks),
    ]


def probe_targets(zones: Sequence[Mapping[str, str]]) -> list[str]:
    """The arguments for `holdfast probe run` that measure each zone separately, so that an updated zone can be compared
    with the rest.
    """
    return [
        word for zone in zones for mode in ("cp", "ap") for word in ("--target", f"{zone['zone']}/{mode}={zone[mode]}")
    ]


FILTERS = {"rollout_batches": rollout_batches, "rollout_summary": rollout_summary, "probe_targets": probe_targets}
