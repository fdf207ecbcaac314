from __future__ import annotations

import io
import json
import logging

import pytest

from holdfast.telemetry import logs
from holdfast.telemetry.audit import Audit, derive_key


@pytest.fixture
def stream() -> io.StringIO:
    out = io.StringIO()
    logs.configure("ERROR", {"mode": "cp", "zone": "z1"}, out)
    return out


def lines(out: io.StringIO) -> list[dict[str, object]]:
    return [json.loads(line) for line in out.getvalue().splitlines()]


def test_an_audit_entry_stays_on_one_line_and_ignores_the_log_level(stream: io.StringIO) -> None:
    Audit("s" * 32, False).record("CP_COMMIT", key='a\r\n{"event":"FORGED"}\u2028', client="10.0.0.1")
    logs.event(logs.LOG, logging.WARNING, "NOT_LOGGED")
    assert stream.getvalue().count("\n") == 1
    (entry,) = lines(stream)
    assert entry["stream"] == "audit"
    assert entry["event"] == "CP_COMMIT"
    assert entry["key"] == 'a\r\n{"event":"FORGED"}\u2028'


@pytest.mark.parametrize("text", [None, 'a\r\n{"event":"FORGED"}\u2028\ud800\\'])
def test_a_request_is_logged_like_any_other_audit_entry(stream: io.StringIO, text: str | None) -> None:
    audit = Audit("s" * 32, False)
    for log in (audit.request, audit.record):
        log("CP_READ", key=text, client="::1", actor=text, operation="read", outcome="x", http_status=200, version=text)
    fast, ordinary = (line.partition(", ")[2] for line in stream.getvalue().splitlines())
    assert fast == ordinary


def test_pseudonyms_are_stable_and_hide_keys_and_addresses(stream: io.StringIO) -> None:
    audit = Audit("s" * 32, True)
    audit.record("CP_READ", key="alice@example.org", client="10.0.0.1")
    assert "alice" not in stream.getvalue()
    assert "10.0.0.1" not in stream.getvalue()
    assert audit.hide("a") == audit.hide("a") != audit.hide("b")
    assert audit.hide("a") != Audit("t" * 32, True).hide("a")


def test_keys_derived_for_different_purposes_differ() -> None:
    assert derive_key("s" * 32, "one") != derive_key("s" * 32, "two")
