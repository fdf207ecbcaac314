"""The on-call workflow for each fault: its alert fires, the suggested fix is applied, and the alert resolves."""

import time

import pytest

from tests.support.figures import publish
from tests.support.lab.clients import wait_until_ready
from tests.support.lab.faults import FAULTS, apply_fix, is_healthy, wait_for_finding
from tests.support.lab.rotations import load
from tests.support.lab.watched import MONITORS, query
from tests.support.waiting import wait_on_lab

CRITICAL = 'ALERTS{alertstate="firing", severity="critical"}'


@pytest.mark.parametrize(
    "fault", [fault for fault in FAULTS if fault.alert or not fault.short], ids=lambda fault: fault.name
)
def test_fault_raises_its_alert_and_the_suggested_fix_resolves_it(lab, fault):
    """If the fault has no alert, only its suggested fix is tested."""

    def fires() -> bool:
        return bool(
            fault.alert and query(lab, MONITORS[0], f'ALERTS{{alertname="{fault.alert}", alertstate="firing"}}')
        )

    wait_until_ready(lab)
    wait_on_lab("no such alert", lambda: not fires(), 300)
    try:
        with load(lab, fault.zone, lost=2):
            started = time.monotonic()
            fault.inject(lab)
            wait_on_lab(fault.alert, lambda: fires() or not fault.alert, 300)
            alerted = time.monotonic()
            paged = query(lab, MONITORS[0], CRITICAL)
            assert bool(paged) == fault.pages, paged
            apply_fix(lab, fault, wait_for_finding(lab, fault))
            wait_on_lab("nothing is wrong", lambda: is_healthy(lab, fault.host), 120)
            fixed = time.monotonic()
    finally:
        if fault.cleanup:
            fault.cleanup(lab)
    wait_on_lab("the alert ends", lambda: not fires(), 300)
    if fault.alert:
        row = {"fault": fault.name, "alert": f"`{fault.alert}`", "fires after": f"{alerted - started:.0f} s"}
        publish("alerts", row | {"healthy after the suggested fix": f"{fixed - alerted:.0f} s"})


def test_no_alert_fires_without_a_fault(lab):
    wait_until_ready(lab)
    names = "|".join(sorted({fault.alert for fault in FAULTS if fault.alert}))
    end = time.monotonic() + 120
    while time.monotonic() < end:
        assert query(lab, MONITORS[0], f'ALERTS{{alertname=~"{names}", alertstate="firing"}}') == []
        time.sleep(5)
