"""An Ansible module that asks a monitor what it sees, and whether it can tell. Changes nothing."""

import shutil
import urllib.error
from collections.abc import Callable
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.monitoring_ask import Monitor

DOCUMENTATION = """
module: monitoring_looks
short_description: Items of the checklist about monitoring
options:
  url: {type: str, required: true, description: Address of Prometheus on this host.}
  username: {type: str, required: true, description: Name to log in with.}
  password: {type: str, required: true, description: Its password.}
  ca_file: {type: path, required: true, description: The CA that signed its certificate.}
  name: {type: str, required: true, description: The monitor's name in metrics.}
  monitors: {type: int, required: true, description: How many monitors there are.}
  log_hosts: {type: list, elements: str, required: true, description: Hosts whose logs are collected.}
  pages: {type: list, elements: str, required: true, description: Pages that people look at.}
  tells: {type: bool, required: true, description: Whether somebody is told of alerts.}
  heartbeat: {type: bool, required: true, description: Whether somebody outside is called.}
"""

DATA = "/var/lib/prometheus"
WINDOW = "2m"
CLOCK_SECONDS = 5
LOG_SECONDS = 600


# Each look returns what is wrong, and what is said when nothing is.
Look = tuple[list[str], str]


def scrapes(monitor: Monitor) -> Look:
    """One late answer of a busy host is none that is missing."""
    gone = [labels for labels, _ in monitor.ask(f"max_over_time(up[{WINDOW}]) == 0")]
    silent: dict[str, str] = {}
    for target in monitor.json("/api/v1/targets?state=active")["data"]["activeTargets"]:
        if target["health"] == "down" and target["labels"] in gone:
            labels = target["labels"]
            silent.setdefault(f"{labels['instance']} ({labels['job']})", target["lastError"].rpartition(": ")[2][:100])
    return [f"cannot scrape {where}: {why}" for where, why in sorted(silent.items())], "all targets are up"


def judges(monitor: Monitor) -> Look:
    wrong = []
    if not monitor.ask('ALERTS{alertname="Watchdog", alertstate="firing"}'):
        wrong.append("Watchdog is not firing: see journalctl -u prometheus")
    disk = shutil.disk_usage(DATA)
    if disk.free < disk.total / 20:
        wrong.append(f"{DATA} has {disk.free / disk.total:.0%} free; rule evaluation stops when it is full")
    return wrong, "Watchdog is firing"


def delivers(monitor: Monitor, tells: bool) -> Look:
    wrong = [] if tells else ["nobody is notified: set monitoring_receivers"]
    failed = monitor.ask("sum by (instance, integration) (increase(alertmanager_notifications_failed_total[1h])) > 0")
    wrong += [
        f"a receiver ({labels['integration']}) rejected notifications from {labels['instance']} in the last hour: "
        "see journalctl -u prometheus-alertmanager there"
        for labels, _ in failed
    ]
    return wrong, "no notification failed in the last hour"


def logs(monitor: Monitor, hosts: list[str]) -> Look:
    ages = {labels["host"]: age for labels, age in monitor.ask("time() - max by (host) (holdfast_logs_last_line_timestamp_seconds)")}
    late = {host: f"sent its last line {ages[host] / 60:.0f} min ago" if host in ages else "sent no logs" for host in hosts}
    late = {host: said for host, said in late.items() if ages.get(host, LOG_SECONDS) >= LOG_SECONDS}
    return [
        f"{host} {said}: journalctl -u holdfast-logs-send there" for host, said in late.items()
    ], "every host sent logs in the last 10 minutes"


def clocks(monitor: Monitor) -> Look:
    """The least of some looks, as the time in which a busy host answers is in each."""
    apart = 'abs(node_time_seconds{job="host"} - timestamp(node_time_seconds{job="host"}))'
    off = monitor.ask(f"min_over_time({apart}[{WINDOW}:5s]) > {CLOCK_SECONDS}")
    wrong = [f"the clock of {labels['instance']} is {seconds:.0f} s off from this monitor's" for labels, seconds in off]
    return wrong, f"no clock is more than {CLOCK_SECONDS} s off"


def pages(monitor: Monitor, names: list[str]) -> Look:
    wrong = []
    for name in names:
        try:
            monitor.page(name)
        except urllib.error.HTTPError as why:
            wrong.append(f"{name}: {why}")
    return wrong, f"{monitor.url}{names[0]}"


def meets(monitor: Monitor, name: str, monitors: int) -> Look:
    seen = [int(number) for _, number in monitor.ask(f'alertmanager_cluster_members{{instance="{name}"}}')] or [0]
    wrong = (
        []
        if seen[0] >= monitors
        else [f"{seen[0]} of {monitors} Alertmanagers are clustered, so notifications arrive twice: check port 9094"]
    )
    return wrong, f"cluster size is {monitors}"


def outside(heartbeat: bool) -> Look:
    wrong = [] if heartbeat else ["monitoring_heartbeat_url is empty: a failure of all monitors would go unnoticed"]
    return wrong, "monitoring_heartbeat_url is called at least once a minute"


def items(given: dict[str, Any]) -> list[dict[str, Any]]:
    monitor = Monitor(given["url"], given["username"], given["password"], given["ca_file"])
    looks: list[tuple[str, str, Callable[[], Look]]] = [
        ("Monitoring", "Prometheus scrapes every instance", lambda: scrapes(monitor)),
        ("Monitoring", "Alerts are judged", lambda: judges(monitor)),
        ("Monitoring", "Alerts are defined and delivered", lambda: delivers(monitor, given["tells"])),
        ("Monitoring", "Logs are collected in one place", lambda: logs(monitor, given["log_hosts"])),
        ("Monitoring", "Clocks agree with the monitors'", lambda: clocks(monitor)),
        ("Monitoring", "Dashboards show the key metrics", lambda: pages(monitor, given["pages"])),
        ("High availability", "The monitors see each other", lambda: meets(monitor, given["name"], given["monitors"])),
        ("High availability", "Health is watched from outside", lambda: outside(given["heartbeat"])),
    ]
    found = []
    for section, name, look in looks:
        try:
            wrong, well = look()
        except (OSError, ValueError, KeyError) as why:  # it does not answer, or not as Prometheus does
            wrong, well = [f"cannot query {given['url']}: {why}"], ""
        found.append({"section": section, "item": name, "passed": not wrong, "evidence": "; ".join(wrong) or well})
    return found


def main() -> None:
    words = {name: {"type": "str", "required": True} for name in ("url", "username", "name")}
    lists = {name: {"type": "list", "elements": "str", "required": True} for name in ("log_hosts", "pages")}
    switches = {name: {"type": "bool", "required": True} for name in ("tells", "heartbeat")}
    more = {
        "password": {"type": "str", "required": True, "no_log": True},
        "ca_file": {"type": "path", "required": True},
        "monitors": {"type": "int", "required": True},
    }
    module = AnsibleModule(argument_spec=words | lists | switches | more, supports_check_mode=True)
    module.exit_json(changed=False, items=items(module.params))


if __name__ == "__main__":
    main()
