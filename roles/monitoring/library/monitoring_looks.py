"""An Ansible module that runs the checklist's monitoring checks against one monitor. Changes nothing."""

import shutil
import urllib.error
from collections.abc import Callable
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.monitoring_ask import Monitor

ARGUMENT_SPEC = {
    "url": {"type": "str", "required": True},  # address of Prometheus on this host
    "username": {"type": "str", "required": True},
    "password": {"type": "str", "required": True, "no_log": True},
    "ca_file": {"type": "path", "required": True},  # the CA that signed its certificate
    "name": {"type": "str", "required": True},  # the monitor's name in metrics
    "monitors": {"type": "int", "required": True},  # how many monitors there are
    "log_hosts": {"type": "list", "elements": "str", "required": True},  # hosts whose logs are collected
    "pages": {"type": "list", "elements": "str", "required": True},  # paths of the dashboards to check
    "tells": {"type": "bool", "required": True},  # whether alert receivers are configured
    "heartbeat": {"type": "bool", "required": True},  # whether an external heartbeat URL is configured
}

DATA = "/var/lib/prometheus"
WINDOW = "2m"
CLOCK_SECONDS = 5
LOG_SECONDS = 600


# A check's problems, and the evidence to show if there are none.
CheckResult = tuple[list[str], str]


def scrapes(monitor: Monitor) -> CheckResult:
    """Checks that all targets are scraped.

    A target fails only if it was down for all of WINDOW, so that one slow scrape does not count.
    """
    gone = [labels for labels, _ in monitor.ask(f"max_over_time(up[{WINDOW}]) == 0")]
    silent: dict[str, str] = {}
    for target in monitor.json("/api/v1/targets?state=active")["data"]["activeTargets"]:
        if target["health"] == "down" and target["labels"] in gone:
            labels = target["labels"]
            silent.setdefault(f"{labels['instance']} ({labels['job']})", target["lastError"].rpartition(": ")[2][:100])
    return [f"cannot scrape {where}: {reason}" for where, reason in sorted(silent.items())], "all targets are up"


def judges(monitor: Monitor) -> CheckResult:
    problems = []
    if not monitor.ask('ALERTS{alertname="Watchdog", alertstate="firing"}'):
        problems.append("Watchdog is not firing: see journalctl -u prometheus")
    disk = shutil.disk_usage(DATA)
    if disk.free < disk.total / 20:
        problems.append(f"{DATA} has {disk.free / disk.total:.0%} free; rule evaluation stops when it is full")
    return problems, "Watchdog is firing"


def delivers(monitor: Monitor, has_receivers: bool) -> CheckResult:
    problems = [] if has_receivers else ["nobody is notified: set monitoring_receivers"]
    failed = monitor.ask("sum by (instance, integration) (increase(alertmanager_notifications_failed_total[1h])) > 0")
    problems += [
        f"a receiver ({labels['integration']}) rejected notifications from {labels['instance']} in the last hour: "
        "see journalctl -u prometheus-alertmanager there"
        for labels, _ in failed
    ]
    return problems, "no notification failed in the last hour"


def logs(monitor: Monitor, hosts: list[str]) -> CheckResult:
    ages = {
        labels["host"]: age
        for labels, age in monitor.ask("time() - max by (host) (holdfast_logs_last_line_timestamp_seconds)")
    }
    late = {
        host: f"sent its last line {ages[host] / 60:.0f} min ago" if host in ages else "sent no logs" for host in hosts
    }
    late = {host: problem for host, problem in late.items() if ages.get(host, LOG_SECONDS) >= LOG_SECONDS}
    return [
        f"{host} {problem}: journalctl -u holdfast-logs-send there" for host, problem in late.items()
    ], "every host sent logs in the last 10 minutes"


def clocks(monitor: Monitor) -> CheckResult:
    """Checks each host's clock against the monitor's.

    Uses the smallest offset in WINDOW, because each sample includes the host's response time.
    """
    offset = 'abs(node_time_seconds{job="host"} - timestamp(node_time_seconds{job="host"}))'
    off = monitor.ask(f"min_over_time({offset}[{WINDOW}:5s]) > {CLOCK_SECONDS}")
    problems = [
        f"the clock of {labels['instance']} is {seconds:.0f} s off from this monitor's" for labels, seconds in off
    ]
    return problems, f"no clock is more than {CLOCK_SECONDS} s off"


def pages(monitor: Monitor, names: list[str]) -> CheckResult:
    problems = []
    for name in names:
        try:
            monitor.page(name)
        except urllib.error.HTTPError as error:
            problems.append(f"{name}: {error}")
    return problems, f"{monitor.url}{names[0]}"


def meets(monitor: Monitor, name: str, monitors: int) -> CheckResult:
    seen = [int(number) for _, number in monitor.ask(f'alertmanager_cluster_members{{instance="{name}"}}')] or [0]
    problems = (
        []
        if seen[0] >= monitors
        else [f"{seen[0]} of {monitors} Alertmanagers are clustered, so notifications arrive twice: check port 9094"]
    )
    return problems, f"cluster size is {monitors}"


def external_heartbeat(heartbeat: bool) -> CheckResult:
    problems = [] if heartbeat else ["monitoring_heartbeat_url is empty: a failure of all monitors would go unnoticed"]
    return problems, "monitoring_heartbeat_url is called at least once a minute"


def items(given: dict[str, Any]) -> list[dict[str, Any]]:
    monitor = Monitor(given["url"], given["username"], given["password"], given["ca_file"])
    checks: list[tuple[str, str, Callable[[], CheckResult]]] = [
        ("Monitoring", "Prometheus scrapes every instance", lambda: scrapes(monitor)),
        ("Monitoring", "Alerts are judged", lambda: judges(monitor)),
        ("Monitoring", "Alerts are defined and delivered", lambda: delivers(monitor, given["tells"])),
        ("Monitoring", "Logs are collected in one place", lambda: logs(monitor, given["log_hosts"])),
        ("Monitoring", "Clocks agree with the monitors'", lambda: clocks(monitor)),
        ("Monitoring", "Dashboards show the key metrics", lambda: pages(monitor, given["pages"])),
        ("High availability", "The monitors see each other", lambda: meets(monitor, given["name"], given["monitors"])),
        ("High availability", "Health is watched from outside", lambda: external_heartbeat(given["heartbeat"])),
    ]
    found = []
    for section, name, check in checks:
        try:
            problems, evidence = check()
        except (OSError, ValueError, KeyError) as error:  # no response, or a malformed one
            problems, evidence = [f"cannot query {given['url']}: {error}"], ""
        found.append(
            {"section": section, "item": name, "passed": not problems, "evidence": "; ".join(problems) or evidence}
        )
    return found


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    module.exit_json(changed=False, items=items(module.params))


if __name__ == "__main__":
    main()
