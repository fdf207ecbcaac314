"""Alert notifications, as received by a pager outside the lab."""

import re
import time

from tests.support.lab.backed_up import back_up
from tests.support.lab.clients import play
from tests.support.lab.pager import pager
from tests.support.lab.watched import MONITORS, alerts
from tests.support.programs import succeeded
from tests.support.waiting import wait_on_lab

__all__ = ["pager"]  # a fixture


def test_dead_node_sends_one_notification_with_a_runbook_link_and_then_resolves(lab, pager):
    wait_on_lab("a heartbeat", lambda: pager.last_heartbeat, 120)
    back_up(lab, ["lab-b1"])  # restarts the timer: a backup during the outage would fail and raise UnitFailed
    host = lab.host("lab-b1")
    host.check_output("docker stop db_g2")
    try:
        wait_on_lab("the message", lambda: "NodeDown" in pager.latest("firing"), 360)
        alert = pager.latest("firing")["NodeDown"]
        assert alert["labels"]["node"] == "db_g2" and alert["annotations"]["first"]
        assert re.fullmatch(r"https://[\d.]+:9090/consoles/alerts\.html#NodeDown", alert["annotations"]["runbook_url"])
        wait_on_lab(
            "dependent alerts are inhibited",
            lambda: "CircuitBreakerOpen" in alerts(lab, MONITORS[0], "--inhibited"),
            180,
        )
    finally:
        host.check_output("docker start db_g2")
    wait_on_lab("the alert resolves", lambda: "NodeDown" in pager.latest("resolved"), 600)
    # QuorumAtRisk may fire too. It is not a duplicate: it warns that losing one more node would cause an outage.
    assert pager.latest("firing").keys() <= {"NodeDown", "QuorumAtRisk"}


def test_one_lost_monitor_is_reported_and_losing_both_stops_the_heartbeat(lab, pager):
    units = "prometheus prometheus-alertmanager"
    [first, second] = [lab.host(name) for name in MONITORS]
    first.check_output(f"systemctl stop {units}")
    try:
        wait_on_lab("the message", lambda: pager.latest("firing").keys() & {"MonitoringBroken", "TargetDown"}, 900)
        assert time.monotonic() - pager.last_heartbeat < 120, "one monitor must keep the heartbeat going"
        second.check_output(f"systemctl stop {units}")
        stopped = time.monotonic()
        wait_on_lab("silence", lambda: time.monotonic() - max(pager.last_heartbeat, stopped) > 90, 300)
    finally:
        for host in (first, second):
            host.check_output(f"systemctl start {units}")
    wait_on_lab("heartbeats again", lambda: time.monotonic() - pager.last_heartbeat < 30, 300)


def test_each_monitor_sends_a_test_alert_through_each_receiver(pager):
    succeeded(play("playbooks/test_alert.yml", variables=pager.variables))
    sent = {
        (name, alert["labels"]["region"])
        for name, _, alert in pager.received
        if alert["labels"]["alertname"] == "TestAlert"
    }
    assert sorted(name for name, _ in sent) == ["critical", "critical", "warning", "warning"]
