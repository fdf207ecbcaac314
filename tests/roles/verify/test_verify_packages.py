"""The vulnerability scan of the deployed Python packages. The expected verdicts assume the checklist's strict mode."""

import os

import pytest
from holdfast_ops import checklist

from tests.support.advisories import install_scanner, write_database
from tests.support.plays import run_play
from tests.support.programs import succeeded
from tests.support.role_modules import load
from tests.support.stubs import Stub

LISTING = "".join(
    f"/lib/site-packages/{name}.dist-info\n" for name in ("Flask-3.1.0", "prometheus_client-0.21.0", "holdfast-0.2.0")
)
CANARY = {"pyyaml": "5.2"}


def verdict(scanner, database="/nonexistent", ignored=(), **listing):
    item = load("verify", "verify_packages").check(
        {"rc": 0, "stdout": LISTING, "stderr": ""} | listing, scanner, database, ignored
    )
    return checklist.verdicts([{"host": "a1", "items": [item]}], {})[0]["verdict"]


@pytest.fixture(scope="module")
def scanner(tmp_path_factory):
    return install_scanner(tmp_path_factory.mktemp("scanner"))


def test_a_missing_scanner_warns_and_a_broken_one_fails(tmp_path):
    database = write_database(tmp_path, CANARY)
    assert [verdict(program, database) for program in ("/nonexistent", "true", "false")] == ["WARN", "FAIL", "FAIL"]


@pytest.mark.long
@pytest.mark.parametrize(
    ("advisories", "options", "expected"),
    [
        (CANARY | {"flask": "3.1.0", "holdfast": "9"}, {}, "PASS"),
        (CANARY | {"flask": "3.1.1"}, {}, "FAIL"),
        (CANARY | {"flask": "3.1.1"}, {"ignored": ["CVE-flask"]}, "PASS"),
        (CANARY | {"flask": None}, {}, "WARN"),
        (CANARY | {"flask": None, "prometheus-client": "1"}, {}, "FAIL"),
        (CANARY, {"stdout": ""}, "FAIL"),
        (CANARY, {"rc": 1}, "FAIL"),
        (CANARY, {"database": "/nonexistent"}, "FAIL"),
        ({}, {}, "FAIL"),
    ],
)
def test_the_real_scanner_gives_the_expected_checklist_verdicts(scanner, tmp_path, advisories, options, expected):
    assert verdict(scanner, **{"database": write_database(tmp_path, advisories)} | options) == expected


@pytest.mark.long
def test_a_database_from_a_newer_scanner_is_preferred_to_an_outdated_one(scanner, tmp_path):
    write_database(tmp_path, CANARY | {"flask": None})
    (tmp_path / "osv-scanner").rename(tmp_path / "osv-scalibr")
    database = write_database(tmp_path, CANARY)
    os.utime(tmp_path / "osv-scanner/PyPI/all.zip", (0, 0))
    assert verdict(scanner, database) == "WARN"


@pytest.mark.long
def test_a_vulnerable_old_image_is_found_during_a_partial_rollout(scanner, tmp_path):
    rules = {f"exec app_{n} find *": f"/lib/flask-{n}.dist-info" for n in (1, 3, 4)}
    Stub(tmp_path / "docker", rules | {"ps *": "new app_3\nnew app_4\nold app_1"})
    tasks = [
        {"import_role": {"name": "verify", "tasks_from": "packages"}},
        {"debug": {"var": "__verify_packages.checks"}},
    ]
    play = {"tasks": tasks, "environment": {"PATH": f"{tmp_path}:{os.environ['PATH']}"}}
    variables = {
        "verify_scanner": scanner,
        "verify_advisory_directory": write_database(tmp_path, CANARY | {"flask": "2"}),
    }
    assert "flask 1: TEST-flask" in succeeded(run_play(tmp_path, play, hosts={"a1": {}}, variables=variables)).stdout
