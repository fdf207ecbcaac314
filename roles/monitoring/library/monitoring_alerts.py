"""An Ansible module for the control machine that manages silences and reports which alerts fired.

Returns:
    silences (dict): Alertmanager's URL -> the IDs of the silences created on it.
    fired (dict, with since): Alert with its labels -> seconds after `since`, the first one first.
    missed (list, with since): Those of `awaited` that did not fire.
"""

import socket
import time
from collections.abc import Callable
from contextlib import suppress
from datetime import UTC, datetime
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.monitoring_ask import Monitor

ARGUMENT_SPEC = {
    "monitors": {"type": "list", "elements": "str", "required": True},  # Their addresses. One must answer.
    "username": {"type": "str", "required": True},
    "password": {"type": "str", "required": True, "no_log": True},
    "ca_file": {"type": "path", "required": True},  # the CA that signed their certificates
    # Regions. `none` is for alerts of no region. The heartbeat goes on.
    "silence": {"type": "list", "elements": "str", "default": []},
    "seconds": {"type": "int", "default": 600},  # when the silence ends by itself
    "unsilence": {"type": "list", "elements": "str", "default": []},  # regions whose silences to expire
    # before that, how long to wait for the critical alerts under them to resolve
    "resolve_seconds": {"type": "int", "default": 0},
    "reason": {"type": "str", "default": "planned work"},  # the silence's comment
    "since": {"type": "str", "default": ""},  # A timestamp. Returns the alerts that fired since then.
    # alerts that must fire, such as `RegionUnseen east`; for two minutes
    "awaited": {"type": "list", "elements": "str", "default": []},
}

AUTHOR = "holdfast"
NONE = "none"
AWAITED_SECONDS, CONNECT_SECONDS = 120, 5
#: The labels that distinguish alerts with the same name, in display order.
IDENTIFYING_LABELS = ("region", "zone", "instance", "node", "mode", "job")


def matchers(region: str) -> list[dict[str, Any]]:
    """Matches the region's alerts, but not the heartbeat, whose severity is none."""
    own = {"name": "region", "value": "" if region == NONE else region, "isRegex": False, "isEqual": True}
    return [own, {"name": "severity", "value": "critical|warning", "isRegex": True, "isEqual": True}]


def silences_of(alertmanager: Monitor, region: str) -> list[str]:
    """The IDs of Holdfast's silences for the region. Those of operators are left alone."""
    ours = [
        one
        for one in alertmanager.json("/api/v2/silences")
        if one["createdBy"] == AUTHOR and one["status"]["state"] != "expired"
    ]
    return [
        one["id"] for one in ours if sorted(one["matchers"], key=lambda matcher: matcher["name"]) == matchers(region)
    ]


def unsilence(alertmanager: Monitor, region: str, but: str = "") -> None:
    for silence_id in silences_of(alertmanager, region):
        if silence_id != but:
            alertmanager.page(f"/api/v2/silence/{silence_id}", "DELETE")


def would_page(alertmanager: Monitor, regions: list[str]) -> bool:
    """Whether Holdfast's silences for these regions hold back a critical alert."""
    silenced = [region for region in regions if silences_of(alertmanager, region)]
    firing = [alert["labels"] for alert in alertmanager.json("/api/v2/alerts")]
    return any(labels.get("severity") == "critical" and labels.get("region", NONE) in silenced for labels in firing)


def wait_until_resolved(alertmanagers: list[Monitor], regions: list[str], seconds: int) -> None:
    """An alert resolves a scrape and an evaluation after its cause, and would page if its silence ended in between."""
    end = time.monotonic() + seconds
    while time.monotonic() < end and any(each(alertmanagers, partial(would_page, regions=regions))):
        time.sleep(2)


def silence(alertmanager: Monitor, region: str, seconds: int, reason: str) -> str:
    """Creates a silence, replacing any earlier one for the region. Returns its ID."""
    begin, end = (datetime.fromtimestamp(time.time() + later, UTC).isoformat() for later in (0, seconds))
    body = {"matchers": matchers(region), "startsAt": begin, "endsAt": end, "createdBy": AUTHOR, "comment": reason}
    silence_id: str = alertmanager.json("/api/v2/silences", "POST", body)["silenceID"]
    unsilence(alertmanager, region, but=silence_id)
    return silence_id


def fired(prometheus: Monitor, since: float) -> dict[str, int]:
    """Returns {alert: seconds from ``since`` until it first fired}."""
    seconds = int(time.time() - since) + 1
    firing = 'ALERTS{alertname!="Watchdog", alertstate="firing"}'
    # excludes alerts already firing
    query = f"min_over_time(timestamp({firing})[{seconds}s:5s]) unless {firing} @ {since:.3f}"
    found: dict[str, int] = {}
    for labels, started in prometheus.ask(query):
        name = " ".join([labels["alertname"], *(labels[label] for label in IDENTIFYING_LABELS if label in labels)])
        found[name] = max(0, round(started - since))
    return found


def seen_by_any(monitors: list[Monitor], since: float, awaited: list[str]) -> tuple[dict[str, int], list[str]]:
    """Returns the alerts that fired, and the awaited ones that did not.

    Monitors may be partitioned, so the earliest report counts.
    """
    end = time.monotonic() + AWAITED_SECONDS
    while True:
        found: dict[str, int] = {}
        for seen in each(monitors, lambda monitor: fired(monitor, since)):
            found |= {name: min(seconds, found.get(name, seconds)) for name, seconds in seen.items()}
        missed = [one for one in awaited if not any(name.startswith(one) for name in found)]
        if not missed or time.monotonic() > end:
            return dict(sorted(found.items(), key=lambda one: (one[1], one[0]))), missed
        time.sleep(2)


def each(monitors: list[Monitor], act: Callable[[Monitor], Any]) -> list[Any]:
    """Returns the results of the monitors that respond. Raises OSError if none does."""
    results, problem = [], OSError("there are no monitors")
    for monitor in monitors:
        try:
            results.append(act(monitor))
        except OSError as error:
            problem = OSError(f"{monitor.url}: {error}")
    if not results:
        raise problem
    return results


def reachable(addresses: list[str], port: int) -> list[str]:
    """Returns the addresses of the monitors that are up, or all addresses if none is.

    A monitor that went down with its region would otherwise cost a timeout for every request.
    """
    found = []
    for address in addresses:
        with suppress(OSError):
            with suppress(ConnectionRefusedError):  # the host is up, so its other daemon may still answer
                socket.create_connection((address, port), CONNECT_SECONDS).close()
            found.append(address)
    return found or addresses


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC)
    given = module.params
    login = (given["username"], given["password"], given["ca_file"])
    result: dict[str, Any] = {"changed": bool(given["silence"] or given["unsilence"])}
    addresses = reachable(given["monitors"], 9093)
    try:
        if given["since"]:
            since = datetime.fromisoformat(given["since"]).timestamp()
            prometheuses = [Monitor(f"https://{address}:9090", *login) for address in addresses]
            result["fired"], result["missed"] = seen_by_any(prometheuses, since, given["awaited"])
        # Alertmanagers gossip silences, but update each one in case they are partitioned.
        alertmanagers = [Monitor(f"https://{address}:9093", *login) for address in addresses]
        create = partial(silence, seconds=given["seconds"], reason=given["reason"])
        result["silences"] = dict(
            each(alertmanagers, lambda one: (one.url, [create(one, region) for region in given["silence"]]))
        )
        wait_until_resolved(alertmanagers, given["unsilence"], given["resolve_seconds"])
        for region in given["unsilence"]:
            each(alertmanagers, partial(unsilence, region=region))
    except (OSError, ValueError) as error:
        module.fail_json(
            msg=f"Cannot query any monitor from the control machine ({error}). Run playbooks/verify.yml to check them."
        )
    module.exit_json(**result)


if __name__ == "__main__":
    main()
