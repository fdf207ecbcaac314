"""The monitors' configuration and alert rules, checked with Debian's promtool and amtool."""

import json
import re
from pathlib import Path

import pytest
import yaml

from tests.support import ROOT
from tests.support.monitoring_files import render_config, run_tool
from tests.support.programs import succeeded
from tests.support.role_sources import load


@pytest.fixture(scope="module")
def files(tmp_path_factory) -> Path:
    more = {"backup_wanted": True, "baseline_keeps_time": True, "redis_node_data_directory": "/mnt/volume-1/redis"}
    return render_config(tmp_path_factory.mktemp("monitor"), **more)


def test_every_config_file_passes_its_checker(files):
    for package, name, *arguments in [
        ("promtool", "promtool", "check", "config", "--syntax-only", files / "prometheus.yml"),
        ("promtool", "promtool", "check", "config", "--syntax-only", files / "scrape.yml"),
        ("promtool", "promtool", "check", "rules", "--lint=all", files / "settings.yml", files / "rules.yml"),
        ("prometheus-alertmanager", "amtool", "check-config", files / "alertmanager.yml"),
        (
            "prometheus-blackbox-exporter",
            "prometheus-blackbox-exporter",
            "--config.check",
            f"--config.file={files}/blackbox.yml",
        ),
    ]:
        succeeded(run_tool(package, name, *arguments))


def test_every_host_container_and_node_is_scraped(files):
    written = [
        yaml.safe_load((files / name).read_text())["scrape_configs"] for name in ("scrape.yml", "prometheus.yml")
    ]
    jobs = {
        job["static_configs"][0]["labels"].get("job", job["job_name"]): job["static_configs"]
        for jobs in written
        for job in jobs
    }
    assert {name: len(targets) for name, targets in jobs.items()} == {
        "host": 5, "service": 4 * 5 + 2, "edge": 4, "redis": 6, "edge_probe": 8,
        "tls": 2, "dns": 2, "prometheus": 2, "alertmanager": 2,
    }  # fmt: skip
    assert all(target["labels"]["instance"] for targets in jobs.values() for target in targets)
    assert {target["labels"]["part_of"] for targets in jobs.values() for target in targets} == {"holdfast"}


def test_dns_and_drill_alerts_need_name_servers_and_two_regions(files, tmp_path):
    host = {"name": "a1", "address": "127.0.0.1", "region": "east", "zone": "a", "containers": [], "nodes": []}
    small = render_config(tmp_path, monitoring_name_servers=[], monitoring_hosts=[host])
    for place, samples in ((files, [{"labels": "{}", "value": 2}]), (small, [])):
        missed = (
            'count(ALERTS{alertname="JobMissing", job="dns", alertstate="firing"} or ALERTS{alertname="DrillOverdue"})'
        )
        query = {"expr": missed, "eval_time": "7m", "exp_samples": samples}
        rules = [f"{place}/settings.yml", f"{place}/rules.yml"]
        (tmp_path / "test.yml").write_text(
            yaml.safe_dump({"rule_files": rules, "tests": [{"promql_expr_test": [query]}]})
        )
        succeeded(run_tool("promtool", "promtool", "test", "rules", tmp_path / "test.yml"))


@pytest.mark.long
def test_the_watchdog_alert_reports_that_there_are_no_receivers(tmp_path):
    render_config(tmp_path, monitoring_receivers=[], monitoring_upkeep_days=0)
    overdue = {"series": 'holdfast_upkeep_last_success_timestamp_seconds{part_of="holdfast"}', "values": "-9000000x2"}
    case = {"input_series": [overdue], "alert_rule_test": [{"alertname": "Watchdog", "eval_time": "1m"}]}
    case["promql_expr_test"] = [{"expr": 'ALERTS{alertname="UpkeepOverdue"}', "eval_time": "1m"}]
    (tmp_path / "test.yml").write_text(yaml.safe_dump({"rule_files": ["settings.yml", "rules.yml"], "tests": [case]}))
    unexpected = run_tool("promtool", "promtool", "test", "rules", tmp_path / "test.yml").stderr
    assert 'receivers="0"' in unexpected and "UpkeepOverdue" not in unexpected


@pytest.mark.parametrize(
    ("unit", "evaluated"), [("s", "15s"), ("m", "1m"), ("day", "4m"), pytest.param("m", "15s", marks=pytest.mark.long)]
)
def test_alert_rules_pass_their_promtool_tests(files, tmp_path, unit, evaluated):
    """Cases are grouped by sample interval, so that those spanning hours or a day can be evaluated less often."""
    cases = json.dumps(load(ROOT / "tests/roles/monitoring/rules_test.yml"))
    suite = json.loads(re.sub(r'("(?:series|labels)": "\w+\{)(?!part_of)', r'\1part_of=\\"holdfast\\", ', cases))
    assert {case["interval"][-1] for case in suite["tests"]} == {"s", "m"}
    part = {
        "rule_files": [str(files / "settings.yml"), str(files / "rules.yml")],
        "evaluation_interval": evaluated,
        "tests": [
            case for case in suite["tests"] if unit == ("day" if case["interval"] == "4m" else case["interval"][-1])
        ],
    }
    (tmp_path / "test.yml").write_text(yaml.safe_dump(part))
    succeeded(run_tool("promtool", "promtool", "test", "rules", tmp_path / "test.yml"))


@pytest.mark.parametrize(
    ("labels", "receiver"),
    [
        (["alertname=ServiceDown", "severity=critical"], "critical"),
        (["alertname=NodeDown", "severity=warning"], "warning"),
        (["alertname=Watchdog"], "heartbeat"),
    ],
)
def test_each_severity_is_routed_to_its_receiver(files, labels, receiver):
    done = run_tool(
        "prometheus-alertmanager",
        "amtool",
        "config",
        "routes",
        "test",
        f"--config.file={files}/alertmanager.yml",
        *labels,
    )
    assert done.stdout.strip() == receiver, done.stdout + done.stderr


def test_three_sites_require_a_zone_drill_and_have_a_higher_latency_threshold(tmp_path):
    host = {"name": "a1", "address": "127.0.0.1", "region": "east", "zone": "a", "containers": [], "nodes": []}
    render_config(tmp_path, monitoring_hosts=[host], zone_round_trip_ms=80)
    old = f"{-93 * 86400}x5"

    def series(name, values, labels=""):
        return {"series": f'{name}{{part_of="holdfast", region="east", job="service", {labels}}}', "values": values}

    def case(alert, raised, *given):
        check = {
            "expr": f'count(ALERTS{{alertname="{alert}"}})',
            "eval_time": "1m",
            "exp_samples": [{"labels": "{}", "value": 1}] * raised,
        }
        return {"interval": "15s", "input_series": list(given), "promql_expr_test": [check]}

    def drills(deployed, *drilled, nodes=3):
        yield series("holdfast_upkeep_expected_since_timestamp_seconds", deployed)
        yield from (
            series("holdfast_drill_last_success_timestamp_seconds", at, 'runbook="zone_drill"') for at in drilled
        )
        yield from (series("node_voting", "1x5", f'node="db_g{n}"') for n in range(nodes))

    def latency(seconds):
        yield series("app_request_latency_seconds_count", "0+100x5")
        yield from (
            series("app_request_latency_seconds_bucket", "0+100x5", f'le="{edge}"') for edge in (seconds, "+Inf")
        )

    cases = [case("DrillOverdue", True, *given) for given in (drills(old), drills("0x5", old))]
    cases += [
        case("DrillOverdue", False, *given) for given in (drills("0x5"), drills(old, "0x5"), drills(old, nodes=1))
    ]
    cases += [case("SlowRequests", False, *latency(0.75)), case("SlowRequests", True, *latency(1.5))]
    tests = {"rule_files": ["settings.yml", "rules.yml"], "evaluation_interval": "15s", "tests": cases}
    (tmp_path / "test.yml").write_text(yaml.safe_dump(tests))
    succeeded(run_tool("promtool", "promtool", "test", "rules", tmp_path / "test.yml"))
