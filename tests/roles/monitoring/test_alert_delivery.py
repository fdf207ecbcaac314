"""Notifications from a real Alertmanager with the role's configuration, received by servers on loopback."""

import re

import pytest
import yaml

from tests.support.alert_sink import Sink
from tests.support.monitor_host import Alertmanager, Monitor, install, render
from tests.support.role_modules import load

daemon = load("monitoring", "monitoring_daemon")
tester = load("monitoring", "monitoring_test_alert")
PAGES = "https://127.0.0.1:9090/consoles"
RUNBOOKS = "https://127.0.0.2:9090/consoles/alerts.html"
FIRST = "holdfast-deploy run dr_failover -e to=<region>"
SECRET = "T0-s3cr3t-b9"


@pytest.fixture(scope="module")
def sink():
    made = Sink()
    yield made
    made.close()


@pytest.fixture(scope="module")
def receivers(sink):
    own = {
        "api_url": f"{sink.url}/own",
        "title": "🔥 Störung",
        "text": '!unsafe {{ template "team.text" . }} {{ .Status }}',
    }
    return [
        {"name": "critical", "pagerduty_configs": [{"url": f"{sink.url}/pager", "routing_key": SECRET}]},
        {
            "name": "warning",
            "slack_configs": [{"api_url": f"{sink.url}/chat"}, own],
            "email_configs": [
                {"to": "a@localhost", "from": "b@localhost", "smarthost": sink.smarthost, "require_tls": False}
            ],
            "msteams_configs": [{"webhook_url": f"{sink.url}/markdown"}],
        },
    ]


@pytest.fixture(scope="module")
def alertmanager(tmp_path_factory, sink, receivers):
    place = tmp_path_factory.mktemp("delivery")
    (place / "team.tmpl").write_text('{{ define "team.text" }}für {{ .CommonLabels.region }}{{ end }}')
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PATH", path := install(place))
        given = {"monitoring_heartbeat_url": f"{sink.url}/beat", "monitoring_template_files": ["team.tmpl"]}
        render(place, path, monitoring_receivers=receivers, **given)
        features = re.findall(r"--enable-feature=\S+", (place / "alertmanager.env").read_text())
        made = Alertmanager(place, "--cluster.listen-address=", *features)
        made.systemctl("restart")
        try:
            daemon.wait_until_ready("alertmanager", made.ready)
            yield made
        finally:
            made.systemctl("stop")


def fire(alertmanager, *names, runbooks=RUNBOOKS, **labels):
    """Send a group of alerts.

    The last one is backdated, so that Alertmanager notifies without waiting for group_wait.
    """
    alerts = [
        {
            "labels": {"alertname": name, "instance": f"host{number}", **labels},
            "annotations": {"summary": f"Summary of {name}.", "first": FIRST, "runbook_url": f"{runbooks}#{name}"},
            "startsAt": tester.timestamp(-600 if number == len(names) else 0),
            "endsAt": tester.timestamp(600),
        }
        for number, name in enumerate(names, 1)
    ]
    alertmanager.api.page("/api/v2/alerts", "POST", alerts)


def test_a_second_critical_alert_opens_an_incident_of_its_own(alertmanager, sink):
    fire(alertmanager, "DiskNearlyFull", severity="critical", region="east")
    first = sink.wait_for("/pager", "DiskNearlyFull")
    fire(alertmanager, "QuorumLost", severity="critical", region="east")
    second = sink.wait_for("/pager", "QuorumLost")
    assert first["dedup_key"] != second["dedup_key"]
    assert second["payload"]["summary"] == "[FIRING:1] QuorumLost (east): Summary of QuorumLost."
    assert second["client_url"] == f"{PAGES}/start.html"
    assert FIRST in (details := second["payload"]["custom_details"]["firing"]) and f"{RUNBOOKS}#QuorumLost" in details


def test_chat_and_mail_name_each_alert_with_its_summary_command_and_page(alertmanager, sink):
    fire(alertmanager, "NodeDown", "NodeDown", "DiskFills", severity="warning", region="west")
    [chat], mail = sink.wait_for("/chat", "west")["attachments"], sink.wait_for("mail", "west")
    assert chat["title"] == mail["subject"] == "[FIRING:3] NodeDown, DiskFills (west)"
    assert chat["title_link"] == f"{PAGES}/start.html"
    escaped = FIRST.replace("<", "&lt;").replace(">", "&gt;")
    for text, command in [
        (chat["text"], escaped),
        (mail["html"], escaped),
        (sink.wait_for("/markdown", "west")["text"], f"`{FIRST}`"),
    ]:
        assert command in text
        for name in ("NodeDown", "DiskFills"):
            assert f"Summary of {name}." in text and f"{RUNBOOKS}#{name}" in text


def test_alerts_that_differ_only_in_their_runbook_link_are_deduplicated(alertmanager, sink):
    for runbooks in (f"{PAGES}/alerts.html", RUNBOOKS):
        fire(alertmanager, "LogBlocked", runbooks=runbooks, severity="critical", region="south")
    [alert] = alertmanager.api.json("/api/v2/alerts?filter=region%3Dsouth")
    assert alert["annotations"]["runbook_url"] == f"{RUNBOOKS}#LogBlocked"
    assert sink.wait_for("/pager", "south")["payload"]["custom_details"]["num_firing"] == "1"


def test_emoji_go_templates_and_template_files_arrive_as_written(alertmanager, sink):
    fire(alertmanager, "NodeDown", severity="warning", region="north")
    [message] = sink.wait_for("/own", "north")["attachments"]
    assert (message["title"], message["text"]) == ("🔥 Störung", "für north firing")


def test_the_heartbeat_repeats_at_every_group_interval(alertmanager):
    [route] = [
        one
        for one in yaml.safe_load((alertmanager.place / "alertmanager.yml").read_text())["route"]["routes"]
        if one["receiver"] == "heartbeat"
    ]
    turn, repeat = (int(route[name].removesuffix("s")) for name in ("group_interval", "repeat_interval"))
    assert repeat < turn and turn + repeat < 60


@pytest.mark.long
def test_the_heartbeat_comes_at_least_once_a_minute(alertmanager, sink):
    fire(alertmanager, "Watchdog", severity="none")
    for count in (1, 2, 3):
        sink.wait_for("/beat", "host1", seconds=59, count=count)


def test_the_test_alert_reaches_every_receiver(alertmanager, sink, receivers):
    heartbeat = {"name": "heartbeat", "webhook_configs": [{}]}
    assert tester.send(alertmanager.api, "m1", [*receivers, heartbeat]) == {
        "critical": "",
        "warning": "",
        "heartbeat": "",
    }
    assert {path for path, body in sink.received if "test-" in str(body)} == {
        "/pager",
        "/chat",
        "/own",
        "mail",
        "/markdown",
        "/beat",
    }


def test_the_test_alert_names_a_silence_and_a_receiver_without_integrations(alertmanager, receivers):
    matchers = [{"name": "severity", "value": "critical", "isRegex": False}]
    silence = {
        "matchers": matchers,
        "startsAt": tester.timestamp(0),
        "endsAt": tester.timestamp(60),
        "createdBy": "a",
        "comment": "b",
    }
    silence_id = alertmanager.api.json("/api/v2/silences", "POST", silence)["silenceID"]
    try:
        failures = tester.send(alertmanager.api, "m1", [receivers[0], {"name": "warning"}])
    finally:
        alertmanager.api.page(f"/api/v2/silence/{silence_id}", "DELETE")
    assert silence_id in failures["critical"] and failures["warning"]


@pytest.fixture
def reconfigure(alertmanager):
    """Replace the receiver `critical` for one test."""
    file = alertmanager.place / "alertmanager.yml"
    original = file.read_text()

    def write(text):
        file.write_text(text)
        alertmanager.api.page("/-/reload", "POST")

    def replace(receiver):
        config = yaml.safe_load(original)
        config["receivers"] = [receiver if one["name"] == "critical" else one for one in config["receivers"]]
        write(yaml.safe_dump(config))

    yield replace
    write(original)


@pytest.mark.parametrize(
    ("url", "cause"), [("{sink}/404", "404"), ("{sink}/503", "503"), ("http://127.0.0.1:1", "connection refused")]
)
def test_the_test_alert_reports_a_failing_receiver_without_its_secret(
    alertmanager, sink, receivers, reconfigure, url, cause
):
    broken = {
        "name": "critical",
        "webhook_configs": [{"url": f"{sink.url}/fine"}, {"url": f"{url.format(sink=sink.url)}/{SECRET}"}],
    }
    reconfigure(broken)
    failures = tester.send(alertmanager.api, "m1", [broken, receivers[1]])
    assert failures["warning"] == "" and cause in failures["critical"] and SECRET not in failures["critical"], failures


def test_the_test_alert_fails_if_no_delivery_is_confirmed(alertmanager, receivers, reconfigure, monkeypatch):
    monkeypatch.setattr(tester, "WAIT_SECONDS", 0.6)
    reconfigure({"name": "critical"})
    assert tester.send(alertmanager.api, "m1", receivers[:1])["critical"]


@pytest.mark.parametrize("variable", ["http_proxy", "HTTP_PROXY"])
def test_requests_to_monitors_bypass_proxy_variables(alertmanager, monkeypatch, variable):
    for name in ("http_proxy", "HTTP_PROXY", "NO_PROXY"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv(variable, "http://127.0.0.1:1")
    monkeypatch.setenv("no_proxy", "127.0.0.0/8")
    assert Monitor(alertmanager.api.url, "holdfast", "unused", "").json("/api/v2/status")["uptime"]
