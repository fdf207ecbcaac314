"""Both monitors scrape every target and receive alerts. Other clients cannot read the metrics."""

import json

import pytest

from tests.support import ROOT
from tests.support.lab.clients import play, wait_until_ready
from tests.support.lab.scripts import script_command
from tests.support.lab.watched import MONITORS, alerts, query
from tests.support.waiting import last_answer

#: Container name prefix -> a metric that only that kind of container exports.
EXPECTED_METRICS = {"app_": "circuit_breaker_state", "edge": "haproxy_backend_active_servers", "db_": "redis_up 1"}


@pytest.fixture(scope="module", autouse=True)
def monitored(lab):
    wait_until_ready(lab)


def scrape(lab, name, wanted):
    targets = json.dumps([[who, lab.hosts[host]["address"], port, path] for who, host, port, path in wanted])
    lines = lab.host(name).check_output(script_command("scrape.py", targets)).splitlines()
    return {
        (host, path): tuple(json.loads(line)) for (_who, host, _port, path), line in zip(wanted, lines, strict=True)
    }


@pytest.mark.parametrize("monitor", MONITORS)
def test_a_monitor_reads_every_host_and_every_container(lab, monitor):
    responses = scrape(lab, monitor, [("monitoring", host, 9100, "/metrics") for host in lab.hosts])
    assert {
        host for (host, _), (status, text) in responses.items() if status == 200 and "node_systemd_unit_state" in text
    } == set(lab.hosts)

    running = {
        host: lab.host(host).check_output("docker ps --format '{{.Names}}'").split()
        for host in lab.hosts
        if lab.hosts[host]["zone"]
    }
    wanted = [
        (host, f"/{name}/metrics", metric)
        for host, names in running.items()
        for name in names
        for start, metric in EXPECTED_METRICS.items()
        if name.startswith(start)
    ]
    assert len(wanted) == 22 + 4 + 6, running  # app containers + edges + Redis nodes
    responses = scrape(lab, monitor, [("monitoring", host, 9101, path) for host, path, _ in wanted])
    wrong = {
        (host, path): responses[host, path] for host, path, metric in wanted if metric not in responses[host, path][1]
    }
    assert not wrong, str(wrong)[:2000]


def test_exporters_reject_other_client_certificates(lab):
    zone = lab.serving[0]
    responses = scrape(lab, "lab-ops1", [("registry", zone, 9101, "/app_cp_1/metrics")])
    assert [status for status, _ in responses.values()] == [403]


@pytest.mark.parametrize("monitor", MONITORS)
def test_every_scrape_target_is_up(lab, monitor):
    """Polls for a while, because the certificate probes are first scraped a minute after startup."""
    seen = last_answer(
        150,
        lambda: (len(query(lab, monitor, "count by (job) (up)")), query(lab, monitor, "up == 0")),
        (9, []).__eq__,
        1,
    )
    assert seen == (9, [])


def test_both_alertmanagers_are_clustered_and_have_the_watchdog_alert(lab):
    for monitor in MONITORS:
        assert last_answer(
            60, lambda monitor=monitor: "Watchdog" in alerts(lab, monitor, "alertname=Watchdog"), bool, 1
        )
        members = f'count(alertmanager_cluster_members{{instance="{monitor}"}} == 2)'
        assert (
            last_answer(
                60,
                lambda monitor=monitor, members=members: len(query(lab, monitor, members)),
                lambda count: count == 1,
                1,
            )
            == 1
        )


def test_checklist_reports_scraping_and_missing_receivers(lab):
    """The lab has no alert receivers and no heartbeat URL."""
    play("playbooks/verify.yml")
    items = {item["item"]: item for item in json.loads((ROOT / ".lab/evidence/verify.json").read_text())["items"]}
    assert items["Prometheus scrapes every instance"]["verdict"] == "PASS", items["Prometheus scrapes every instance"]
    assert "monitoring_receivers" in str(items["Alerts are defined and delivered"]["evidence"])
    assert "monitoring_heartbeat_url" in str(items["Health is watched from outside"]["evidence"])
