"""The queries that the checklist and the drills send to a monitor, against a real Prometheus and Alertmanager."""

import json
import os
import subprocess
import sys
import time
from contextlib import contextmanager

import pytest
import yaml

from tests.support import ROOT
from tests.support.local_servers import free_port, http_server
from tests.support.role_modules import load
from tests.support.waiting import wait_for

alerts = load("monitoring", "monitoring_alerts")
checks = load("monitoring", "monitoring_looks")
DEBIAN = ROOT / ".venv/debian"
METRICS = {
    "/well": """
alertmanager_cluster_members 2
alertmanager_notifications_failed_total{integration="webhook"} 0
holdfast_logs_last_line_timestamp_seconds{host="lab-a1"} {now}
node_time_seconds {now}
""",
    "/ill": """
alertmanager_cluster_members 1
holdfast_logs_last_line_timestamp_seconds{host="lab-b1"} {old}
node_time_seconds {old}
""",
    "/nonsense": "<html>The site is under construction</html>",
}
CONFIGURATION = """
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [rules.yml]
scrape_configs:
  - job_name: host
    static_configs:
      - {targets: ["SHOWN"], labels: {instance: well, __metrics_path__: /well}}
      - {targets: ["SHOWN"], labels: {instance: ill, __metrics_path__: /ill}}
      - {targets: ["SHOWN"], labels: {instance: confused, __metrics_path__: /nonsense}}
"""
RULES = """
groups:
  - name: monitoring
    rules:
      - {alert: Watchdog, expr: vector(1)}
      - {alert: NodeDown, expr: vector(1), labels: {region: east, node: db_g1}}
"""


def metrics(path):
    now = time.time()
    return METRICS[path].replace("{now}", str(now)).replace("{old}", str(now - 3600))


@pytest.fixture(scope="module")
def monitor(tmp_path_factory):
    place = tmp_path_factory.mktemp("prometheus")
    server = http_server(metrics, "text/plain; version=0.0.4")
    (place / "prometheus.yml").write_text(CONFIGURATION.replace("SHOWN", f"127.0.0.1:{server.server_port}"))
    (place / "rules.yml").write_text(RULES)
    port = free_port()
    options = [
        f"--config.file={place}/prometheus.yml",
        f"--storage.tsdb.path={place}/data",
        f"--web.listen-address=127.0.0.1:{port}",
    ]
    client = checks.Monitor(f"http://127.0.0.1:{port}", "holdfast", "anything", None)
    with running("prometheus", place, options, lambda: ready(client)):
        yield client
    server.shutdown()


@contextmanager
def running(package, place, options, is_ready):
    """Run a Debian daemon with its package's files mounted on /usr/share."""
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    with_share = [
        "unshare",
        "--mount",
        *user,
        "sh",
        "-c",
        'mount --bind "$0" /usr/share && exec "$@"',
        DEBIAN / package / "usr/share",
    ]
    with (place / "log").open("w") as log:
        process = subprocess.Popen(
            [*with_share, DEBIAN / package / "usr/bin" / package, *options], stdout=log, stderr=log
        )
    wait_for("the daemon is ready or exits", lambda: is_ready() or process.poll() is not None, logs=[place / "log"])
    assert process.poll() is None, (place / "log").read_text()[-2000:]
    yield
    process.terminate()
    process.wait()


def ready(client) -> bool:
    """Whether every target has been scraped and the rules have been evaluated."""
    try:
        return len(client.ask("up")) == 3 and len(client.ask("node_time_seconds")) == 2 and bool(client.ask("ALERTS"))
    except OSError:
        return False


def test_a_target_with_invalid_metrics_is_reported(monitor):
    [wrong], _ = checks.scrapes(monitor)
    assert "confused (host): " in wrong, wrong


def test_hosts_with_late_or_missing_logs_are_reported(monitor):
    assert checks.logs(monitor, ["lab-a1"])[0] == []
    late, never = checks.logs(monitor, ["lab-a1", "lab-b1", "lab-c1"])[0]
    assert late.startswith("lab-b1 sent its last line 60 min ago") and never.startswith("lab-c1 sent no")


def test_clock_skew_is_reported(monitor):
    [wrong] = wait_for("a clock is reported", lambda: checks.clocks(monitor)[0], seconds=30)
    assert wrong.startswith("the clock of ill is 3600 s off"), wrong


def test_an_incomplete_alertmanager_cluster_is_reported(monitor):
    assert checks.meets(monitor, "well", 2)[0] == []
    assert checks.meets(monitor, "ill", 2)[0][0].startswith("1 of 2 ")


def test_rule_evaluation_passes_and_missing_receivers_are_reported(monitor, tmp_path, monkeypatch):
    monkeypatch.setattr(checks, "DATA", str(tmp_path))
    assert checks.judges(monitor)[0] == []
    assert checks.delivers(monitor, True)[0] == []
    assert "monitoring_receivers" in checks.delivers(monitor, False)[0][0]


def test_failed_notifications_are_reported(monitor):
    METRICS["/well"] = METRICS["/well"].replace('"webhook"} 0', '"webhook"} 7')
    wrong = wait_for("a delivery problem is reported", lambda: checks.delivers(monitor, True)[0], seconds=30)
    assert "(webhook)" in wrong[0] and " well " in wrong[0], wrong


def test_missing_pages_are_reported(monitor):
    assert checks.pages(monitor, ["/metrics"])[0] == []
    assert "404" in checks.pages(monitor, ["/consoles/none.html"])[0][0]


def test_an_unreachable_monitor_fails_every_checklist_item_that_queries_it():
    """Each checklist item reports the connection error instead of raising an exception."""
    given = {
        "url": "http://127.0.0.1:1",
        "username": "holdfast",
        "password": "anything",
        "ca_file": "",
        "name": "well",
        "monitors": 2,
    }
    given |= {"log_hosts": ["lab-a1"], "pages": ["/consoles/start.html"], "tells": True, "heartbeat": True}
    items = checks.items(given)
    assert [item["passed"] for item in items] == [False] * 7 + [True], items
    # Role verify lists the same items, so that it can fail them in a deployment without monitors.
    watched = yaml.safe_load((ROOT / "roles/verify/vars/main.yml").read_text())["__verify_watched"]
    assert watched == [{"section": item["section"], "item": item["item"]} for item in items]
    assert all("127.0.0.1:1" in item["evidence"] for item in items[:7]), items


@pytest.fixture(scope="module")
def alertmanager(tmp_path_factory):
    place, port = tmp_path_factory.mktemp("alertmanager"), free_port()
    (place / "alertmanager.yml").write_text("{route: {receiver: nobody}, receivers: [{name: nobody}]}")
    options = [
        f"--config.file={place}/alertmanager.yml",
        f"--storage.path={place}/data",
        f"--web.listen-address=127.0.0.1:{port}",
    ]
    client = alerts.Monitor(f"http://127.0.0.1:{port}", "holdfast", "anything", None)
    with running("prometheus-alertmanager", place, [*options, "--cluster.listen-address="], lambda: responds(client)):
        yield client


def responds(client) -> bool:
    try:
        return client.page("/-/ready") != ""
    except OSError:
        return False


def silenced(alertmanager, **labels: str) -> bool:
    """Send an alert with these labels, and return whether it is suppressed."""
    alertmanager.page("/api/v2/alerts", "POST", [{"labels": labels}])

    def states() -> set[str]:
        found = [alert for alert in alertmanager.json("/api/v2/alerts") if alert["labels"] == labels]
        return {alert["status"]["state"] for alert in found} - {"unprocessed"}

    return wait_for(f"the alert {labels} is processed", states) == {"suppressed"}


def test_a_silence_covers_its_region_but_not_the_heartbeat(alertmanager):
    alerts.silence(alertmanager, "east", 60, "a drill")
    alerts.silence(alertmanager, "none", 60, "a drill")
    alerts.silence(alertmanager, "east", 600, "another drill")
    assert [
        one["comment"] for one in alertmanager.json("/api/v2/silences") if one["status"]["state"] == "active"
    ].count("a drill") == 1
    assert silenced(alertmanager, alertname="NodeDown", region="east", severity="warning")
    assert silenced(alertmanager, alertname="ServiceDown", severity="critical")
    assert not silenced(alertmanager, alertname="NodeDown", region="west", severity="warning")
    assert not silenced(alertmanager, alertname="Watchdog", severity="none")
    alerts.unsilence(alertmanager, "east")
    assert not silenced(alertmanager, alertname="HostDown", region="east", severity="warning")
    assert silenced(alertmanager, alertname="NoStandby", severity="warning")


def test_only_a_critical_alert_under_our_silence_delays_its_end(alertmanager):
    alerts.silence(alertmanager, "south", 60, "a drill")
    assert silenced(alertmanager, alertname="NodeDown", region="south", severity="warning")
    assert not alerts.would_page(alertmanager, ["south"])
    assert silenced(alertmanager, alertname="RegionUnseen", region="south", severity="critical")
    assert alerts.would_page(alertmanager, ["south"])
    alerts.unsilence(alertmanager, "south")
    assert not alerts.would_page(alertmanager, ["south"])


@pytest.mark.parametrize("ending", ["dies", pytest.param("hangs", marks=pytest.mark.long)])
def test_a_silence_is_renewed_until_the_drill_dies_or_hangs(alertmanager, tmp_path, ending):
    (heartbeat := tmp_path / "heartbeat").touch()
    silence = alerts.silence(alertmanager, "north", 600, "a drill")
    job = {"silences": {alertmanager.url: [silence]}, "seconds": 3, "limit_seconds": 5 if ending == "hangs" else 120}
    job |= {"heartbeat_file": str(heartbeat), "username": "holdfast", "password": "anything", "ca_file": ""}
    subprocess.run(
        [sys.executable, ROOT / "roles/monitoring/files/renew-silences"], input=json.dumps(job), text=True, check=True
    )
    ends = set()

    def renewed_twice():
        ends.add(alertmanager.json(f"/api/v2/silence/{silence}")["endsAt"])
        return len(ends) > 2

    def expired():
        os.utime(heartbeat, None if ending == "hangs" else (0, 0))
        return not alerts.silences_of(alertmanager, "north")

    wait_for("the silence is renewed twice", renewed_twice)
    assert alerts.silences_of(alertmanager, "north") == [silence]
    wait_for("the silence expires", expired)


def test_fired_alerts_are_found_while_one_monitor_is_down(monitor, monkeypatch):
    monkeypatch.setattr(alerts, "AWAITED_SECONDS", 1)
    unreachable = alerts.Monitor("http://127.0.0.1:1", "holdfast", "anything", None)
    since = time.time() - 120
    fired, missed = alerts.seen_by_any([unreachable, monitor], since, ["NodeDown east"])
    assert list(fired) == ["NodeDown east db_g1"] and 0 < fired["NodeDown east db_g1"] <= 120 and missed == []
    assert alerts.seen_by_any([monitor], since, ["RegionUnseen east"])[1] == ["RegionUnseen east"]
    assert alerts.seen_by_any([monitor], time.time(), [])[0] == {}, "alerts from before the start time must be ignored"
    with pytest.raises(OSError, match=r"127\.0\.0\.1:1"):
        alerts.seen_by_any([unreachable], since, [])
