"""What the monitors say of the lab."""

import re
import time
from collections.abc import Iterator
from contextlib import contextmanager

#: How promtool and amtool log in.
ACCESS = "/etc/holdfast/monitoring/amtool.yml"
MONITORS = ("lab-ops1", "lab-dr1")


def query(lab, monitor: str, what: str) -> list[str]:
    address = lab.hosts[monitor]["address"]
    return (
        lab.host(monitor).check_output(f"promtool query instant --http.config.file={ACCESS} https://{address}:9090 '{what}'").splitlines()
    )


def alerts(lab, monitor: str, *which: str) -> str:
    """What Alertmanager holds, as amtool shows it."""
    url = f"https://{lab.hosts[monitor]['address']}:9093"
    return lab.host(monitor).check_output(f"amtool --alertmanager.url={url} --http.config.file={ACCESS} alert query {' '.join(which)}")


def fired(lab, since: float) -> dict[str, list[str]]:
    """The series of each alert that would have notified somebody. DrillOverdue fires on any lab that is an hour old."""
    raised = f'ALERTS{{alertstate="firing", alertname!~"Watchdog|DrillOverdue"}}[{time.time() - since:.0f}s]'
    found = {}
    for monitor in lab.watchers:
        for series in query(lab, monitor, f"max_over_time({raised})"):
            found.setdefault(re.search('alertname="(.*?)"', series)[1], []).append(series)
    return found


@contextmanager
def nobody_woken(lab) -> Iterator[None]:
    """For work after which nothing is wrong: an alert that is raised during it is a false one."""
    began = time.time()
    before = fired(lab, began - 60)
    yield
    raised = [series for name, series in fired(lab, began).items() if name not in before]
    assert not raised, f"raised: {raised}"
