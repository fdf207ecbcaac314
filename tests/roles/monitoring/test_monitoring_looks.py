"""What a monitor is asked, by the checklist and by drills: a real Prometheus and a real Alertmanager answer."""

import os
import subprocess
import time
from contextlib import contextmanager

import pytest
import yaml
from local_servers import free_port, http_server, until
from role_modules import load
from runs import ROOT

alerts = load("monitoring", "monitoring_alerts")
looks = load("monitoring", "monitoring_looks")
DEBIAN = ROOT / ".venv/debian"
SHOWN = {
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
    return SHOWN[path].replace("{now}", str(now)).replace("{old}", str(now - 3600))


@pytest.fixture(scope="module")
def monitor(tmp_path_factory):
    place = tmp_path_factory.mktemp("prometheus")
    server = http_server(metrics, "text/plain; version=0.0.4")
    (place / "prometheus.yml").write_text(CONFIGURATION.replace("SHOWN", f"127.0.0.1:{server.server_port}"))
    (place / "rules.yml").write_text(RULES)
    port = free_port()
    options = [f"--config.file={place}/prometheus.yml", f"--storage.tsdb.path={place}/data", f"--web.listen-address=127.0.0.1:{port}"]
    asked = looks.Monitor(f"http://127.0.0.1:{port}", "holdfast", "anything", None)
    with running("prometheus", place, options, lambda: ready(asked)):
        yield asked
    server.shutdown()


@contextmanager
def running(package, place, options, is_ready):
    """Debian's program, which finds what its package has in /usr/share."""
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    there = ["unshare", "--mount", *user, "sh", "-c", 'mount --bind "$0" /usr/share && exec "$@"', DEBIAN / package / "usr/share"]
    with (place / "log").open("w") as log:
        process = subprocess.Popen([*there, DEBIAN / package / "usr/bin" / package, *options], stdout=log, stderr=log)
    until(lambda: is_ready() or process.poll() is not None, place / "log")
    assert process.poll() is None, (place / "log").read_text()[-2000:]
    yield
    process.terminate()
    process.wait()


def ready(asked) -> bool:
    """Every source was read, and the rules judged."""
    try:
        return len(asked.ask("up")) == 3 and len(asked.ask("node_time_seconds")) == 2 and bool(asked.ask("ALERTS"))
    except OSError:
        return False


def test_a_source_that_answers_nonsense_is_named(monitor):
    [wrong], _ = looks.scrapes(monitor)
    assert "confused (host): " in wrong, wrong


def test_hosts_whose_logs_do_not_come_are_named(monitor):
    assert looks.logs(monitor, ["lab-a1"])[0] == []
    late, never = looks.logs(monitor, ["lab-a1", "lab-b1", "lab-c1"])[0]
    assert late.startswith("lab-b1 sent its last line 60 min ago") and never.startswith("lab-c1 sent no")


def test_a_clock_that_is_off_is_named(monitor):
    [wrong] = until(lambda: looks.clocks(monitor)[0], "no clock is reported", seconds=30)
    assert wrong.startswith("the clock of ill is 3600 s off"), wrong


def test_monitors_that_do_not_see_each_other_are_named(monitor):
    assert looks.meets(monitor, "well", 2)[0] == []
    assert looks.meets(monitor, "ill", 2)[0][0].startswith("1 of 2 ")


def test_rules_are_judged_and_nobody_is_told(monitor, tmp_path, monkeypatch):
    monkeypatch.setattr(looks, "DATA", str(tmp_path))
    assert looks.judges(monitor)[0] == []
    assert looks.delivers(monitor, True)[0] == []
    assert "monitoring_receivers" in looks.delivers(monitor, False)[0][0]


def test_a_receiver_that_refuses_is_named(monitor):
    SHOWN["/well"] = SHOWN["/well"].replace('"webhook"} 0', '"webhook"} 7')
    wrong = until(lambda: looks.delivers(monitor, True)[0], "no delivery problem is reported", seconds=30)
    assert "(webhook)" in wrong[0] and " well " in wrong[0], wrong


def test_pages_that_are_not_there_are_named(monitor):
    assert looks.pages(monitor, ["/metrics"])[0] == []
    assert "404" in looks.pages(monitor, ["/consoles/none.html"])[0][0]


def test_a_monitor_that_does_not_answer_fails_each_item():
    """Not with a trace: each item says why."""
    given = {"url": "http://127.0.0.1:1", "username": "holdfast", "password": "anything", "ca_file": "", "name": "well", "monitors": 2}
    given |= {"log_hosts": ["lab-a1"], "pages": ["/consoles/start.html"], "tells": True, "heartbeat": True}
    items = looks.items(given)
    assert [item["passed"] for item in items] == [False] * 7 + [True], items
    # Without monitors the checklist fails the same items.
    watched = yaml.safe_load((ROOT / "roles/verify/vars/main.yml").read_text())["__verify_watched"]
    assert watched == [{"section": item["section"], "item": item["item"]} for item in items]
    assert all("127.0.0.1:1" in item["evidence"] for item in items[:7]), items


@pytest.fixture(scope="module")
def alertmanager(tmp_path_factory):
    place, port = tmp_path_factory.mktemp("alertmanager"), free_port()
    (place / "alertmanager.yml").write_text("{route: {receiver: nobody}, receivers: [{name: nobody}]}")
    options = [f"--config.file={place}/alertmanager.yml", f"--storage.path={place}/data", f"--web.listen-address=127.0.0.1:{port}"]
    asked = alerts.Monitor(f"http://127.0.0.1:{port}", "holdfast", "anything", None)
    with running("prometheus-alertmanager", place, [*options, "--cluster.listen-address="], lambda: answers(asked)):
        yield asked


def answers(asked) -> bool:
    try:
        return asked.page("/-/ready") != ""
    except OSError:
        return False


def silenced(alertmanager, **labels: str) -> bool:
    """Whether an alert with these labels, sent now, would be told to nobody."""
    alertmanager.page("/api/v2/alerts", "POST", [{"labels": labels}])
    end = time.monotonic() + 10
    while time.monotonic() < end:
        for alert in alertmanager.json("/api/v2/alerts"):
            if alert["labels"] == labels and alert["status"]["state"] != "unprocessed":
                return alert["status"]["state"] == "suppressed"
        time.sleep(0.1)
    raise AssertionError(labels)


def test_a_region_is_silenced_and_the_heartbeat_goes_on(alertmanager):
    alerts.silence(alertmanager, "east", 60, "a drill")
    alerts.silence(alertmanager, "none", 60, "a drill")
    alerts.silence(alertmanager, "east", 600, "another drill")
    assert [one["comment"] for one in alertmanager.json("/api/v2/silences") if one["status"]["state"] == "active"].count("a drill") == 1
    assert silenced(alertmanager, alertname="NodeDown", region="east", severity="warning")
    assert silenced(alertmanager, alertname="ServiceDown", severity="critical")
    assert not silenced(alertmanager, alertname="NodeDown", region="west", severity="warning")
    assert not silenced(alertmanager, alertname="Watchdog", severity="none")
    alerts.unsilence(alertmanager, "east")
    assert not silenced(alertmanager, alertname="HostDown", region="east", severity="warning")
    assert silenced(alertmanager, alertname="NoStandby", severity="warning")


def test_alerts_that_fired_are_known_though_one_monitor_is_away(monitor, monkeypatch):
    monkeypatch.setattr(alerts, "AWAITED_SECONDS", 1)
    away = alerts.Monitor("http://127.0.0.1:1", "holdfast", "anything", None)
    since = time.time() - 120
    fired, missed = alerts.seen_by_any([away, monitor], since, ["NodeDown east"])
    assert list(fired) == ["NodeDown east db_g1"] and 0 < fired["NodeDown east db_g1"] <= 120 and missed == []
    assert alerts.seen_by_any([monitor], since, ["RegionUnseen east"])[1] == ["RegionUnseen east"]
    assert alerts.seen_by_any([monitor], time.time(), [])[0] == {}, "it fired before"
    with pytest.raises(OSError, match=r"127\.0\.0\.1:1"):
        alerts.seen_by_any([away], since, [])
