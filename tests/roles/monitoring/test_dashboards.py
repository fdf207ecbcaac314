"""The monitors' console pages, and the files exported for an external Prometheus and Grafana, checked with Debian's
Prometheus.
"""

import json
import re
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import nullcontext
from pathlib import Path

import pytest
import requests
import yaml

from tests.support import ROOT
from tests.support.local_servers import free_port
from tests.support.plays import entry_point, play, play_calling
from tests.support.role_modules import copy_role
from tests.support.waiting import wait_for

DEBIAN = ROOT / ".venv/debian"
ROLE = ROOT / "roles/monitoring"
PAGES = yaml.safe_load((ROLE / "files/dashboards.yml").read_text())
PANELS = [(page["name"], panel) for page in PAGES for panel in page["panels"]]
QUERIES = [query for _, panel in PANELS for query in panel["queries"].values()]
#: Metrics in panels that do not come from the service, but from exporters, HAProxy, Prometheus and textfile collectors.
EXTERNAL_METRICS = {
    "haproxy_backend_active_servers",
    "holdfast_backup_last_success_timestamp_seconds",
    "holdfast_backup_verified_restore_last_success_timestamp_seconds",
    "holdfast_drill_last_success_timestamp_seconds",
    "holdfast_drill_loss_window_seconds",
    "holdfast_drill_rpo_seconds",
    "holdfast_drill_rto_seconds",
    "node_cpu_seconds_total",
    "node_memory_MemAvailable_bytes",
    "node_memory_MemTotal_bytes",
    "node_network_transmit_bytes_total",
    "probe_ssl_earliest_cert_expiry",
    "redis_memory_max_bytes",
    "redis_memory_used_bytes",
    "up",
}


@pytest.fixture(scope="module")
def files(tmp_path_factory) -> Path:
    """The exported files for the example inventory, with an external Prometheus instead of monitors."""
    place = tmp_path_factory.mktemp("company")
    inventory = shutil.copytree(ROOT / "inventories/production", place / "production")
    hosts = yaml.safe_load((inventory / "hosts.yml").read_text())
    del hosts["all"]["children"]["monitors"]
    (inventory / "hosts.yml").write_text(yaml.safe_dump(hosts))
    (inventory / "group_vars/all/own.yml").write_text(
        'exporters_monitors: [{name: prometheus.example.net, address: "192.0.2.99"}]\n'
    )
    (inventory / "monitoring/prometheus").mkdir(parents=True)
    # left by an earlier run; must not be parsed as inventory
    (inventory / "monitoring/prometheus/rules.yml").write_text("groups: []\n")
    play(place, play_calling("playbooks/monitoring.yml", "monitoring", "files"), inventory)
    return inventory / "monitoring"


@pytest.fixture(scope="module")
def monitor(tmp_path_factory, files) -> Iterator[str]:
    """The address of a Prometheus with the pages of the lab's first monitor, and one page that is broken."""
    place = tmp_path_factory.mktemp("monitor")
    copy_role(place, "monitoring")
    (place / "docs").symlink_to(ROOT / "docs")
    (place / "etc/holdfast/monitoring").mkdir(parents=True)
    (place / "etc/holdfast/monitoring/consoles").symlink_to(place)
    tasks = [entry_point("monitoring", "pages")]
    what = {"hosts": "lab-ops1", "gather_facts": False, "connection": "local", "tasks": tasks}
    play(place, what, ROOT / "inventories/lab", monitoring_receivers=[], monitoring_upkeep_days=14)
    (place / "broken.html").write_text('{{ query "sum(" }}')
    (place / "prometheus.yml").write_text(
        f"rule_files: [{files}/prometheus/rules.yml, {files}/prometheus/settings.yml]\n"
    )
    address = f"127.0.0.1:{free_port()}"
    options = {
        "config.file": place / "prometheus.yml",
        "storage.tsdb.path": place / "data",
        "web.listen-address": address,
    }
    options |= {"web.console.templates": place, "web.console.libraries": place}
    command = [DEBIAN / "prometheus/usr/bin/prometheus", *(f"--{name}={value}" for name, value in options.items())]
    with (place / "log").open("w") as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
        try:
            wait_for("Prometheus is ready", lambda: get(f"http://{address}/-/ready") == 200, logs=[place / "log"])
            yield f"http://{address}"
        finally:
            process.kill()


def get(url: str) -> int:
    try:
        return requests.get(url, timeout=10).status_code
    except requests.ConnectionError:
        return 0


def test_every_page_is_served(monitor):
    for name in ["start", "alerts", *(page["name"] for page in PAGES)]:
        response = requests.get(f"{monitor}/consoles/{name}.html", timeout=30)
        assert response.status_code == 200, response.text
        assert "</html>" in response.text
        assert all(panel["title"] in response.text.replace("&#39;", "'") for page, panel in PANELS if page == name)
    assert requests.get(f"{monitor}/consoles/broken.html", timeout=30).status_code == 500


def test_every_alert_links_to_its_page(monitor, files):
    rules = yaml.safe_load((files / "prometheus/rules.yml").read_text())["groups"]
    links = [
        rule["annotations"]["runbook_url"].split("#") for group in rules for rule in group["rules"] if "alert" in rule
    ]
    assert {page for page, _ in links} == {"{{ $externalURL }}/consoles/alerts.html"}
    served = requests.get(f"{monitor}/consoles/alerts.html", timeout=30).text
    exported = (files / "prometheus/alerts.html").read_text()
    for page in (served, exported):
        shown = set(re.findall(r'<article id="(\w+)"', page))
        assert shown == {path.stem for path in (ROOT / "docs/alerts").glob("*.md")} - {"README"}
        assert {name for _, name in links} | set(re.findall(r'href="#(\w+)"', page)) <= shown
        assert not re.search(r"INVENTORY|## |```|\]\(", page)
    assert " runbooks/dr_failover.yml -i inventories/lab " in served
    assert "<code>bin/holdfast-deploy upkeep -i inventories/lab</code>" in served, "upkeep is a command, not a playbook"
    assert "<script" not in exported and "{{" not in exported


@pytest.mark.parametrize(
    ("url", "valid"), [("https://[fd00::1]:8443/on-call/", True), ("wiki/holdfast", False), ('https://a/"b', False)]
)
def test_runbook_links_can_point_elsewhere(tmp_path, url, valid):
    tasks = [
        {"ansible.builtin.import_role": {"name": "monitoring", "tasks_from": "base_url"}},
        {"ansible.builtin.template": {"src": f"{ROLE}/templates/rules.yml.j2", "dest": f"{tmp_path}/rules.yml"}},
    ]
    what = {"hosts": "lab-ops1", "gather_facts": False, "connection": "local", "tasks": tasks}
    with nullcontext() if valid else pytest.raises(AssertionError, match="monitoring_runbook_base_url"):
        play(tmp_path, what, ROOT / "inventories/lab", monitoring_runbook_base_url=url)
    assert not valid or f'runbook_url: "{url}alerts.html#NodeDown"' in (tmp_path / "rules.yml").read_text()


def test_prometheus_understands_every_query(monitor):
    def status(query: str) -> str:
        return requests.get(f"{monitor}/api/v1/query", {"query": query}, timeout=30).json()["status"]

    assert {query: status(query) for query in QUERIES} == dict.fromkeys(QUERIES, "success")
    assert status("sum(") == "error"


def unknown(queries: list[str]) -> set[str]:
    """Metric names in the queries that nothing exports."""
    rules = yaml.safe_load((ROLE / "files/rules.yml").read_text())["groups"]
    known = EXTERNAL_METRICS | {rule["record"] for group in rules for rule in group["rules"] if "record" in rule}
    service = " ".join(path.read_text() for path in (ROOT / "app/src/holdfast").rglob("*.py"))
    found = set()
    for query in queries:
        bare = re.sub(r"\{.*?\}|\[.*?\]|\".*?\"|\b(by|on) \(.*?\)", " ", query)
        found |= set(re.findall(r"[a-z][\w:]*\b(?! *\()", bare)) - {"or", "and", "by"}
    return {name for name in found - known if f'"{re.sub("_bucket$", "", name)}"' not in service}


def test_every_metric_in_a_panel_is_exported():
    assert unknown(QUERIES) == set()
    assert unknown(["max by (node) (rate(circuit_breaker_state[1m])) / lamps"]) == {"lamps"}


def test_grafana_dashboards_match_the_console_pages(files):
    settings = {"max_staleness_ms": 5000, "region_rpo_seconds": 300, "latency_seconds": 0.5}
    for page in PAGES:
        dashboard = json.loads((files / f"grafana/{page['name']}.json").read_text())
        assert dashboard["title"] == page["title"]
        _alerts, *panels = dashboard["panels"]
        assert [panel["title"] for panel in panels] == [panel["title"] for panel in page["panels"]]
        for shown, panel in zip(panels, page["panels"], strict=True):
            assert [target["expr"] for target in shown["targets"]] == list(panel["queries"].values())
            assert not any("[[" in target["legendFormat"] for target in shown["targets"])
            steps = [step["value"] for step in shown["fieldConfig"]["defaults"]["thresholds"]["steps"]]
            assert steps == [None, *([settings.get(panel["limit"], panel["limit"])] if "limit" in panel else [])]


def test_an_external_prometheus_accepts_the_exported_files(files, tmp_path):
    """Follows the exported README, including its commands for the client certificate."""
    shutil.copytree(files / "prometheus", tmp_path, dirs_exist_ok=True)
    jobs = yaml.safe_load((tmp_path / "scrape.yml").read_text())["scrape_configs"]
    assert {job["job_name"]: len(job["static_configs"]) for job in jobs}["holdfast_host"] == 7

    subject = ["-subj", "/CN=CA", "-days", "2", "-keyout", "ca.key", "-out", "ca.pem"]
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc", *subject],
        cwd=tmp_path,
        check=True,
        capture_output=True,
    )
    commands = re.findall(r"^\$ (.*)$", (files / "README.md").read_text(), re.MULTILINE)
    assert len(commands) == 2
    for command in commands:
        words = command.replace("<pki_ca_file>", "ca.pem").replace("<pki_ca_key_file>", "ca.key").split()
        subprocess.run(words, cwd=tmp_path, check=True, capture_output=True)
    shown = ["openssl", "x509", "-in", "tls.crt", "-noout", "-subject", "-ext", "subjectAltName"]
    output = subprocess.run(shown, cwd=tmp_path, check=True, capture_output=True, text=True).stdout
    assert "monitoring.prometheus.example.net" in output
    assert "DNS:prometheus.example.net" in output

    theirs = [{"job_name": name} for name in ("host", "service", "edge", "redis", "edge_probe", "tls", "dns")]
    config = {
        "scrape_configs": theirs,
        "scrape_config_files": ["scrape.yml"],
        "rule_files": ["rules.yml", "settings.yml"],
    }
    (tmp_path / "prometheus.yml").write_text(yaml.safe_dump(config))
    (tmp_path / "scrape.yml").write_text(
        (tmp_path / "scrape.yml").read_text().replace("/etc/holdfast/exporters", str(tmp_path))
    )
    check = [DEBIAN / "promtool/usr/bin/promtool", "check", "config", tmp_path / "prometheus.yml"]
    done = subprocess.run(check, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


def unscoped(query: str) -> set[str]:
    """Return the scraped metrics that the query selects without part_of="holdfast".

    Recording rules, whose names contain a colon, are ignored.
    """
    bare = re.sub(r'\w+\{part_of="holdfast".*?\}|unless ignoring \(part_of\) \w+', " ", query)
    bare = re.sub(r'".*?"', "", bare)
    bare = re.sub(r"\{.*?\}|\[.*?\]|\b(by|on) \(.*?\)", " ", bare)
    names = set(re.findall(r"(?<![\w:])[A-Za-z][\w:]*(?![\w:]| *\()", bare))
    return {name for name in names if ":" not in name} - {
        "or",
        "and",
        "unless",
        "bool",
        "offset",
        "sum",
        "min",
        "max",
        "count",
        "avg",
        "group",
    }


def test_no_rule_or_panel_selects_another_team_s_targets(files):
    groups = [
        group
        for name in ("rules", "settings")
        for group in yaml.safe_load((files / f"prometheus/{name}.yml").read_text())["groups"]
    ]
    rules = [rule for group in groups for rule in group["rules"]]
    panels = [
        panel for page in PAGES for panel in json.loads((files / f"grafana/{page['name']}.json").read_text())["panels"]
    ]
    queries = [rule["expr"] for rule in rules] + [target["expr"] for panel in panels for target in panel["targets"]]
    assert {query: names for query in queries if (names := unscoped(query))} == {}
    assert {rule["labels"].get("part_of") for rule in rules if "alert" in rule} == {"holdfast"}
    assert unscoped('sum by (job) (up{job="a"}) or rate(lamps[1m]) > on () a:b * up{part_of="holdfast"}') == {
        "up",
        "lamps",
    }
