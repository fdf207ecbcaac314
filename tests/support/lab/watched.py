"""Queries the lab's Prometheus and Alertmanager."""

import re
import time
from collections.abc import Iterator
from contextlib import contextmanager

#: The HTTP client configuration, with credentials, for promtool and amtool.
ACCESS = "/etc/holdfast/monitoring/amtool.yml"
MONITORS = ("lab-ops1", "lab-dr1")


def query(lab, monitor: str, expression: str) -> list[str]:
    address = lab.hosts[monitor]["address"]
    return (
        lab.host(monitor)
        .check_output(f"promtool query instant --http.config.file={ACCESS} https://{address}:9090 '{expression}'")
        .splitlines()
    )


def alerts(lab, monitor: str, *filters: str) -> str:
    """Alertmanager's current alerts, as amtool prints them."""
    url = f"https://{lab.hosts[monitor]['address']}:9093"
    return lab.host(monitor).check_output(
        f"amtool --alertmanager.url={url} --http.config.file={ACCESS} alert query {' '.join(filters)}"
    )


def fired(lab, since: float) -> dict[str, list[str]]:
    """The series of the alerts that fired since `since`, by alert name.

    Ignores Watchdog, which always fires, and DrillOverdue, which fires on any lab that is an hour old.
    """
    raised = f'ALERTS{{alertstate="firing", alertname!~"Watchdog|DrillOverdue"}}[{time.time() - since:.0f}s]'
    found = {}
    for monitor in lab.watchers:
        for series in query(lab, monitor, f"max_over_time({raised})"):
            found.setdefault(re.search('alertname="(.*?)"', series)[1], []).append(series)
    return found


@contextmanager
def no_new_alerts(lab) -> Iterator[None]:
    """Assert that no new alert fires during the block. During routine work, any alert is a false alarm."""
    started = time.time()
    before = fired(lab, started - 60)
    yield
    raised = [series for name, series in fired(lab, started).items() if name not in before]
    assert not raised, f"raised: {raised}"
