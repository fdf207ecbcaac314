"""Structural checks: OpenAPI error codes, import rules, Lua script loading, metrics and the CLI."""

from __future__ import annotations

import ast
import io
import re
from pathlib import Path

import pytest

from holdfast import cli
from holdfast.errors import ALL_ERRORS, ServiceError
from holdfast.nodes import scripts
from holdfast.server.openapi import document
from holdfast.telemetry.metrics import Metrics

PACKAGE = Path(cli.__file__).parent
PURE = (
    *("errors", "keys", "versions", "nodes/breaker", "nodes/guard", "nodes/guard_book", "nodes/joins", "nodes/voting"),
    *(
        "cp/contract",
        "cp/damage",
        "cp/registers",
        "ap/positions",
        "ap/sessions",
        "ap/collect",
        "ap/divergence",
        "nodes/status",
    ),
    *("kinds", "listing", "cp/ballot", "cp/listing", "nodes/horizon", "tfstate/record", "tfstate/compression"),
    *("escaping", "locks", "moments", "compare/classify", "compare/report"),
)


def test_every_error_is_listed_once() -> None:
    assert set(ALL_ERRORS) == set(ServiceError.__subclasses__())
    assert len({e.code for e in ALL_ERRORS}) == len(ALL_ERRORS)
    assert all(e.retry_after for e in ALL_ERRORS if e.status in (429, 503))


@pytest.mark.parametrize("mode", ["cp", "ap"])
def test_openapi_names_only_known_codes(mode: str) -> None:
    doc = document(mode, 2, tfstate=True)
    codes = {e.code: str(e.status) for e in ALL_ERRORS}
    for path in doc["paths"].values():
        for operation in path.values():
            for status, answer in operation["responses"].items():
                named = re.findall(r"[a-z_]+", answer["description"]) if "Failure" in str(answer) else []
                assert all(codes[c] == status for c in named)


@pytest.mark.parametrize("module", PURE)
def test_pure_modules_import_no_io(module: str) -> None:
    path = PACKAGE / f"{module}.py"
    found = set()
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.Import):
            found |= {a.name.split(".")[0] for a in node.names}
        elif isinstance(node, ast.ImportFrom) and node.level:
            other = path.parents[node.level - 1] / (node.module or "").replace(".", "/")
            assert str(other.relative_to(PACKAGE)) in PURE, f"{module} imports {other}"
        elif isinstance(node, ast.ImportFrom):
            found.add((node.module or "").split(".")[0])
    assert not found & {"flask", "redis", "socket", "time", "random", "secrets", "os", "logging"}


def test_only_the_link_module_imports_redis() -> None:
    users = [p for p in PACKAGE.rglob("*.py") if re.search(r"^(from|import) redis\b", p.read_text(), re.M)]
    assert users == [PACKAGE / "nodes/link.py"]


def test_every_lua_script_loads_with_a_shebang_and_its_includes_expanded() -> None:
    for path in (PACKAGE / "nodes/lua").glob("[a-z]*.lua"):
        script = scripts.load(path.stem)
        assert script.source.startswith(b"#!lua")
        # The no-writes flag also lets a script run on a replica. So only the scripts that must work on a node that
        # cannot write may have it.
        reading = path.stem in ("region_compare_page", "region_compare_some", "region_poll")
        assert (b"no-writes" in script.source.split(b"\n")[0]) == reading
        assert b"-- include" not in script.source


def test_all_metric_series_exist_before_the_first_request() -> None:
    metrics = Metrics("cp", ("db_g1", "db_g2"))
    text = metrics.exposition().decode()
    for operation in ("read", "write", "delete"):
        assert f'app_requests_total{{mode="cp",operation="{operation}",status="success"}} 0.0' in text
        assert f'app_request_latency_seconds_bucket{{le="0.5",mode="cp",operation="{operation}"}} 0.0' in text
    assert 'db_connection_failures_total{node="db_g2"} 0.0' in text
    assert 'status="outcome_unknown"' in text
    assert "_created" not in text


def test_hash_token_prints_a_digest_and_rejects_short_tokens(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("sys.stdin", io.StringIO("boss-token-00000001\n"))
    assert cli.main(["hash-token"]) == 0
    assert re.fullmatch(r"[0-9a-f]{64}\n", capsys.readouterr().out)
    monkeypatch.setattr("sys.stdin", io.StringIO("short"))
    assert cli.main(["hash-token"]) == 2


@pytest.mark.parametrize("command", ["serve", "replicate", "bootstrap"])
def test_bad_settings_abort_startup_with_a_one_line_error(
    command: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    for name in ("APP_MODE", "REGION", "NODES"):
        monkeypatch.delenv(name, raising=False)
    assert cli.main([command]) == 2
    err = capsys.readouterr().err
    assert err.count("\n") == 1
    assert "not set" in err
