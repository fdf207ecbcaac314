"""An Ansible module that sends a test alert through each receiver of the running Alertmanager, by the routes that real
alerts take.

Alertmanager has no API for the result of a notification. Its request counters tell the result, and its journal the
cause of a failure. Fails unless all receivers accept the alert.

Returns:
    delivered (dict): Receiver -> whether each of its integrations accepted the alert.
    report (list): One line for each receiver.
"""

import json
import re
import secrets
import subprocess
import time
from collections import Counter
from datetime import UTC, datetime
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.monitoring_ask import Monitor
from ansible.module_utils.monitoring_receivers import Receiver, integrations, redact

ARGUMENT_SPEC = {
    "url": {"type": "str", "required": True},  # address of Alertmanager on this host
    "username": {"type": "str", "required": True},
    "password": {"type": "str", "required": True, "no_log": True},
    "ca_file": {"type": "path", "required": True},  # the CA that signed its certificate
    "name": {"type": "str", "required": True},  # this monitor's inventory name
    # The receivers, as JSON. Of a list, Ansible would mask every word in the result.
    "receivers": {"type": "str", "required": True, "no_log": True},
}

UNIT = "prometheus-alertmanager"
JOURNAL = f"journalctl -u {UNIT} -n 50"
#: The second monitor of a cluster waits 15 s for the first, and one that has just started waits for the cluster to
#: settle.
WAIT_SECONDS = 60
#: Long enough for a pager to ring before the alert resolves itself.
FIRING_SECONDS = 300
#: Backdate the test alert, because Alertmanager sends an alert at once if it is older than the route's group_wait.
BACKDATED_SECONDS = 600
COUNTER = re.compile(
    r'^alertmanager_notification_requests(_failed)?_total\{integration="(\w+)",receiver_name="(\w+)"\} (\S+)$', re.M
)

Alert = dict[str, Any]
#: (receiver, integration, whether it counts only failed requests) -> requests
Requests = Counter[tuple[str, str, bool]]


def timestamp(seconds_from_now: float) -> str:
    return datetime.fromtimestamp(time.time() + seconds_from_now, UTC).isoformat()


def make_alert(receiver: str, monitor: str, run: str) -> Alert:
    """Builds the test alert for a receiver.

    A unique region label puts the test alert in its own group, so it joins no open incident and nothing inhibits it.
    """
    routed = (
        {"alertname": "Watchdog", "severity": "none"}
        if receiver == "heartbeat"
        else {"alertname": "TestAlert", "severity": receiver}
    )
    return {
        "labels": routed | {"region": f"test-{run}"},
        "annotations": {
            "summary": f"Test of the receiver {receiver} from {monitor}. Nothing is wrong; it resolves in five minutes."
        },
        "startsAt": timestamp(-BACKDATED_SECONDS),
        "endsAt": timestamp(FIRING_SECONDS),
    }


def requests(alertmanager: Monitor) -> Requests:
    found = COUNTER.findall(alertmanager.page("/metrics"))
    return Counter({(receiver, kind, bool(failed)): int(float(value)) for failed, kind, receiver, value in found})


def logged_cause(receiver: Receiver, kind: str, since: float) -> str:
    command = ["journalctl", "--unit", UNIT, "--since", f"@{int(since)}", "--output", "cat", "--no-pager"]
    journal = subprocess.run(command, capture_output=True, encoding="utf-8", errors="replace").stdout
    about = re.compile(rf"{receiver['name']}(/| integration=){kind}\[")
    causes = [
        found[1]
        for line in journal.splitlines()
        if about.search(line) and (found := re.search(r' err="?(.*?)"?$', line))
    ]
    return (
        redact(causes[-1].replace('\\"', '"'), receiver)[:500]
        if causes
        else f"for the cause, run on the monitor: {JOURNAL}"
    )


def failure(receiver: Receiver, made: Requests, silences: list[str], since: float) -> str | None:
    """Returns why the receiver did not get the alert, "" if it did, or None if the outcome is not known yet.

    Any failed request counts as a failure, even if a retry succeeds.
    """
    name, expected = receiver["name"], Counter(kind.removesuffix("_configs") for kind, _, _ in integrations(receiver))
    if not expected:
        return "it has no integration. Add one, such as webhook_configs"
    if silences:
        return f"it is silenced. To end that, run on the monitor: sudo amtool silence expire {' '.join(silences)}"
    if failed := [kind for kind in expected if made[name, kind, True]]:
        return "; ".join(f"{kind} failed: {logged_cause(receiver, kind, since)}" for kind in failed)
    return "" if all(made[name, kind, False] >= count for kind, count in expected.items()) else None


def send(alertmanager: Monitor, monitor: str, receivers: list[Receiver]) -> dict[str, str]:
    """Return receiver -> why it did not get the alert, or "" if it did.

    Raises OSError or ValueError if Alertmanager does not answer.
    """
    run, since, deadline = secrets.token_hex(3), time.time(), time.monotonic() + WAIT_SECONDS
    alerts = {receiver["name"]: make_alert(receiver["name"], monitor, run) for receiver in receivers}
    before = requests(alertmanager)
    alertmanager.page("/api/v2/alerts", "POST", list(alerts.values()))
    results: dict[str, str | None] = dict.fromkeys(alerts)
    last = before
    while None in results.values() and time.monotonic() < deadline:
        time.sleep(0.25)
        earlier, last = last, requests(alertmanager)
        # Alertmanager counts a request before it counts that request's failure, so take the failures from the later
        # reading.
        made = Counter({key: (last if key[2] else earlier)[key] - before[key] for key in last})
        active = alertmanager.json(f"/api/v2/alerts?filter=region%3D%22test-{run}%22")
        for receiver in receivers:
            name = receiver["name"]
            silences = [
                one
                for alert in active
                if alert["labels"] == alerts[name]["labels"]
                for one in alert["status"]["silencedBy"]
            ]
            if results[name] is None:
                results[name] = failure(receiver, made, silences, since)
    # Resolve failed test alerts and the test heartbeat now, or Alertmanager would keep sending them.
    if ended := [
        alert | {"endsAt": timestamp(0)} for name, alert in alerts.items() if results[name] != "" or name == "heartbeat"
    ]:
        alertmanager.page("/api/v2/alerts", "POST", ended)
    late = f"no answer within {WAIT_SECONDS} s. Check that the monitor can reach it, and run there: {JOURNAL}"
    return {name: late if result is None else result for name, result in results.items()}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC)
    given = module.params
    try:
        alertmanager = Monitor(given["url"], given["username"], given["password"], given["ca_file"])
        failures = send(alertmanager, given["name"], json.loads(given["receivers"]))
    except (OSError, ValueError) as error:
        module.fail_json(
            msg=(
                f"Alertmanager does not answer at {given['url']} ({error}). For the cause, run on the monitor: "
                f"{JOURNAL}"
            )
        )
    report = [
        f"{name}: NOT delivered: {reason}" if reason else f"{name}: delivered" for name, reason in failures.items()
    ]
    delivered = {name: not reason for name, reason in failures.items()}
    if not all(delivered.values()):
        module.fail_json(msg="\n".join(report), delivered=delivered)
    module.exit_json(changed=False, delivered=delivered, report=report)


if __name__ == "__main__":
    main()
