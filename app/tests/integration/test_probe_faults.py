"""The probe against fake servers that lose writes, hang, refuse or move. It must not blame them for its own stalls."""

from __future__ import annotations

import asyncio
import signal
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from holdfast.probe.client import Client, NoResponse, Refused, Url

from app.tests.integration.fakes import FakeService
from app.tests.integration.probe_command import lines, report, run, start, verify
from tests.support.service.pki import authority, certificate
from tests.support.waiting import wait_for


def acknowledged(out: Path) -> list[dict[str, Any]]:
    """The acknowledged writes. On a busy machine the probe may send fewer than scheduled."""
    return [r for r in lines(out) if r.get("op") == "write" and r["outcome"] == "ok"]


@pytest.fixture
def out(tmp_path: Path) -> Path:
    return tmp_path / "probe.jsonl"


@pytest.fixture
def serve() -> Iterator[Callable[..., FakeService]]:
    made: list[FakeService] = []

    def make(*arguments: Any, **options: Any) -> FakeService:
        made.append(FakeService(*arguments, **options))
        return made[-1]

    yield make
    for fake in made:
        fake.stop()


def test_a_correct_server_shows_no_losses_or_violations(
    serve: Callable[..., FakeService], out: Path, tmp_path: Path
) -> None:
    fake = serve()
    (tmp_path / "token").write_text("a-bearer-token\n")
    end = run(
        out, "--target", f"a={fake.url}", "--rate", "40", "--duration", "3", "--token-file", str(tmp_path / "token")
    )
    assert end["requests"] == 240
    assert fake.authorization == "Bearer a-bearer-token"
    assert "a-bearer-token" not in out.read_text()
    assert fake.connections == fake.most_connections < 120, "the probe must reuse idle connections"
    assert verify(out)["lost"] == 0
    cp = report(out)["modes"]["cp"]
    assert cp["violations"] == 0
    answered = sum(of["outcomes"].get("ok", 0) for op, of in cp["operations"].items() if op != "write")
    assert cp["reads"]["checked"] > 0.8 * answered > 40
    assert cp["operations"]["write"]["outcomes"].keys() <= {"ok", "unsent"}


def test_a_server_that_acknowledges_and_forgets_is_caught(serve: Callable[..., FakeService], out: Path) -> None:
    fake, forgotten = serve(), set()

    def forget(number: int, key: str, value: str) -> str | None:
        if number % 10 == 7:
            forgotten.add(key)
            return None
        return value

    fake.misbehave = forget
    run(out, "--target", f"a={fake.url}", "--rate", "50", "--duration", "3")
    counted = verify(out)
    own = [k for k in forgotten if ":w" in k]
    registers = [k for k in forgotten if ":r" in k and k not in fake.values]
    assert counted["lost"] >= len(own) + len(registers) > 10
    lost = {r["key"] for r in lines(out) if r["type"] == "final" and r["state"] == "lost"}
    assert lost == set(own) | set(registers)
    middle = next(r for r in lines(out) if r.get("seq") == 75)["start"]
    result = report(out, "--fault-at", middle)["modes"]["cp"]
    assert result["recovery"]["lost_acked_writes"] > 3
    assert result["recovery"]["lost_acked_after_fault"] > 3
    assert 0.5 < result["recovery"]["rpo_seconds"] < 2
    assert result["violations"] >= result["reads"]["stale_of_lost_writes"] > 0


def test_stale_answers_of_a_cp_server_are_caught(serve: Callable[..., FakeService], out: Path) -> None:
    fake, first = serve(), {}

    def old(key: str, held: tuple[str, str] | None) -> tuple[str, str] | None:
        return first.setdefault(key, held) if ":r" in key else held

    fake.answer_read = old
    run(out, "--target", f"a={fake.url}", "--rate", "60", "--duration", "4", "--timeout", "0.2")
    reads = report(out)["modes"]["cp"]["reads"]
    assert reads["stale"] > 5
    fake.answer_read = lambda key, held: held
    assert verify(out)["lost"] == 0, "stale reads must not count as lost writes"


@pytest.mark.parametrize("extra", [{}, {"read_your_writes": True}])
def test_an_undeclared_read_your_writes_miss_is_a_violation(
    serve: Callable[..., FakeService], out: Path, extra: dict[str, bool]
) -> None:
    fake = serve()
    fake.extra = extra
    fake.answer_read = lambda key, held: None if ":w" in key else held
    run(out, "--target", f"a/ap={fake.url}", "--rate", "40", "--duration", "2")
    ap = report(out)["modes"]["ap"]
    assert ap["reads"]["session_violations"] > 5


@pytest.mark.parametrize("found", [True, False])
def test_declared_ap_staleness_is_not_a_violation(serve: Callable[..., FakeService], out: Path, found: bool) -> None:
    honest = serve()
    honest.extra = {"read_your_writes": False, "stale": True, "staleness_ms": None}
    honest.answer_read = lambda key, held: held if found or ":w" not in key else None
    run(out, "--target", f"a/ap={honest.url}", "--rate", "40", "--duration", "2")
    ap = report(out)["modes"]["ap"]
    assert (ap["violations"], ap["reads"]["session_violations"]) == (0, 0)
    assert ap["reads"]["session_declined"] > 5


def test_each_kind_of_failure_gets_its_own_outcome(serve: Callable[..., FakeService], out: Path) -> None:
    fake = serve()
    process = start(out, "--target", f"a={fake.url}", "--rate", "50", "--duration", "0", "--timeout", "0.4")
    wait_for("acknowledged writes", lambda: len(fake.values) > 20)
    fake.refuse = (503, b'{"status":"FAILURE","error":{"code":"no_quorum"}}')
    time.sleep(0.5)
    fake.refuse = (502, b"<html>bad gateway</html>")
    time.sleep(0.5)
    fake.refuse, fake.hang = None, True
    time.sleep(0.7)
    fake.hang = False
    time.sleep(0.5)
    fake.stop()
    time.sleep(0.5)
    process.send_signal(signal.SIGTERM)
    assert process.wait(60) == 0
    records = lines(out)
    assert (records[-1]["type"], records[-1]["reason"]) == ("end", "SIGTERM")
    writes = report(out)["modes"]["cp"]["operations"]["write"]
    for name in ("ok", "no_quorum", "http_502", "no_answer", "refused_connection"):
        assert writes["outcomes"][name] > 5, name
    hung = [r for r in records if r.get("outcome") == "no_answer" and r["detail"] == "timeout"]
    assert all(0.3 < r["latency_ms"] / 1000 < 3.0 for r in hung)
    assert len({r["seq"] for r in records if r.get("op") == "write"}) == max(r.get("seq", 0) for r in records)
    assert sum(1 for r in records if r.get("op") == "write" and r["outcome"] != "unsent") <= fake.written + sum(
        n for name, n in writes["outcomes"].items() if name != "ok"
    ), "no write may be sent twice"


def test_a_paused_probe_reports_its_own_stall(serve: Callable[..., FakeService], out: Path) -> None:
    fake = serve()
    process = start(out, "--target", f"a={fake.url}", "--rate", "50", "--duration", "0")
    wait_for("acknowledged writes", lambda: len(fake.values) > 50)
    process.send_signal(signal.SIGSTOP)
    time.sleep(2)
    process.send_signal(signal.SIGCONT)
    time.sleep(1)
    process.send_signal(signal.SIGINT)
    assert process.wait(60) == 0
    result = report(out)
    stalled = sum(r["seconds"] for r in lines(out) if r["type"] == "stall")
    assert result["probe"]["longest_stall_seconds"] > 1.8
    write = result["modes"]["cp"]["operations"]["write"]
    assert 70 < write["unsent"] < 50 * stalled + 20
    assert write["availability"] == 1.0
    gap = result["modes"]["cp"]["longest_gap_in_accepted_writes"]
    assert gap["own_stalls_seconds"] > 0.8 * gap["seconds"]


def test_a_killed_probe_loses_at_most_the_last_line(serve: Callable[..., FakeService], out: Path) -> None:
    fake = serve()
    process = start(out, "--target", f"a={fake.url}", "--rate", "100", "--duration", "0", "--timeout", "30")
    wait_for("acknowledged writes", lambda: len(fake.values) > 100)
    fake.hang = True  # later requests neither complete nor time out, so they log nothing

    def recorded() -> int:
        return len(acknowledged(out))

    wait_for("every answer has its line", lambda: recorded() == fake.written, 10)
    process.kill()
    process.wait()
    assert recorded() == fake.written
    fake.hang = False
    with out.open("a") as damaged:
        damaged.write('{"type":"request","op":"wri')
    assert verify(out)["lost"] == 0
    result = report(out)
    assert (result["ended"], result["damaged_lines"], result["verified"]) == ("killed", 1, True)


def test_unreadable_writes_are_neither_present_nor_lost(serve: Callable[..., FakeService], out: Path) -> None:
    fake = serve()
    run(out, "--target", f"a={fake.url}", "--rate", "20", "--duration", "1")
    fake.refuse = (503, b'{"status":"FAILURE","error":{"code":"no_quorum"}}')
    assert verify(out, "--rounds", "2", code=3)["never_read"] == len(acknowledged(out)) > 5
    fake.refuse = None
    assert verify(out)["never_read"] == 0, "a later verification replaces an earlier one"
    assert report(out)["modes"]["cp"]["recovery"]["never_read"] == 0


def test_an_ap_write_counts_as_lost_only_if_no_target_has_it(serve: Callable[..., FakeService], out: Path) -> None:
    has, lacks = serve(), serve()
    run(out, "--target", f"a/ap={has.url}", "--rate", "20", "--duration", "1")
    count = len(acknowledged(out))
    assert count > 5
    both = ("--target", f"a/ap={lacks.url}", "--target", f"b/ap={has.url}")
    assert verify(out, *both)["lost"] == 0
    has.refuse = (503, b"{}")
    assert verify(out, *both, "--rounds", "1", code=3)["never_read"] == count, "the failing target may hold the writes"
    assert verify(out, *both[:2], "--rounds", "1")["lost"] == count


def test_verify_waits_for_a_zone_that_reports_itself_stale(serve: Callable[..., FakeService], out: Path) -> None:
    has, behind = serve(), serve()
    behind.extra = {"stale": True, "staleness_ms": None}
    run(out, "--target", f"a/ap={has.url}", "--rate", "20", "--duration", "1")
    count = len(acknowledged(out))
    assert count > 5
    through = ("--target", f"a/ap={behind.url}", "--rounds", "1")
    started = time.monotonic()
    assert verify(out, *through, "--wait", "0.5")["lost"] == count, "writes still missing after --wait count as lost"
    assert time.monotonic() - started > 0.5

    def catch_up() -> None:
        behind.values.update(has.values)

    later = threading.Timer(1.0, catch_up)
    later.start()
    counted = verify(out, *through, "--wait", "60")
    later.join()
    assert counted["lost"] == counted["never_read"] == 0
    behind.values.clear()
    behind.extra = {"stale": False, "staleness_ms": 100}
    started = time.monotonic()
    assert verify(out, *through, "--wait", "60")["lost"] == count
    assert time.monotonic() - started < 30, "control: verify must not wait for a zone that is up to date"


def test_tls_checks_the_ca_and_the_host_name(serve: Callable[..., FakeService], tmp_path: Path) -> None:
    ca = authority(tmp_path, "ca")
    cert, key = certificate(tmp_path, ca, "server", "IP:127.0.0.1")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(cert, key)
    fake, elsewhere = serve(tls=context), serve("127.0.0.2", tls=context)
    trusted = ("--ca-file", str(ca.with_suffix(".crt")), "--rate", "20", "--duration", "1")
    run(tmp_path / "good", "--target", f"a={fake.url}", *trusted)
    assert report(tmp_path / "good")["modes"]["cp"]["operations"]["write"]["availability"] == 1.0
    run(tmp_path / "name", "--target", f"a={elsewhere.url}", *trusted)
    run(tmp_path / "ca", "--target", f"a={fake.url}", "--rate", "20", "--duration", "1")
    for name in ("name", "ca"):
        outcomes = report(tmp_path / name)["modes"]["cp"]["operations"]["write"]["outcomes"]
        assert outcomes.keys() <= {"refused_connection", "unsent"}
        assert outcomes["refused_connection"] > 5


def test_a_dns_change_is_followed_despite_open_connections(serve: Callable[..., FakeService]) -> None:
    old = serve("127.0.0.1")
    new = serve("127.0.0.2", old.port)
    where = ["127.0.0.1"]

    lookups: list[str] = []

    def lookup(_host: str, _port: int) -> list[str]:
        lookups.append(where[0])
        return list(where)

    async def known() -> None:
        """Wait until the client has the current address. That takes two lookups, as one may be in flight."""
        begun = lookups.count(where[0])
        while lookups.count(where[0]) < begun + 2:
            await asyncio.sleep(0.02)

    async def scenario() -> None:
        client = Client(Url.parse(f"http://kv.example:{old.port}"), None, None, lookup)
        client.start()
        for _ in range(5):
            await client.write("k", "v", None, 30)
        assert (old.requests, old.connections, new.requests) == (5, 1, 0)
        where[0] = "127.0.0.2"
        await known()
        await client.write("k", "v", None, 30)
        assert (old.requests, new.requests) == (5, 1)
        new.hang = True
        with pytest.raises(NoResponse, match="timeout"):
            await client.write("k", "v", None, 0.2)
        new.hang = False
        where[0] = "127.0.0.3"
        await known()
        with pytest.raises(Refused, match="ConnectionRefusedError"):
            await client.write("k", "v", None, 30)
        client.close()

    asyncio.run(scenario())


PLAIN_CLIENT = str(Path(__file__).parent / "scripts/plain_client.py")
#: The probe's CPU limit as a multiple of the baseline's. It is relative because CPU time varies widely on a shared
#: machine: 6 to 11 % of a core for the probe, 5 to 9 % for the baseline.
MAX_CPU_RATIO = 1.6


@pytest.mark.long
@pytest.mark.parametrize("scheme", ["http", "https"])
def test_cpu_and_memory_are_bounded_at_200_requests_a_second(
    serve: Callable[..., FakeService], tmp_path: Path, scheme: str
) -> None:
    """Compares CPU time with the baseline client. The best of several runs counts, since noise only adds."""
    context, trust, ca_file = None, [], ""
    if scheme == "https":
        ca = authority(tmp_path, "ca")
        cert, key = certificate(tmp_path, ca, "server", "IP:127.0.0.1")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(cert, key)
        ca_file = str(ca.with_suffix(".crt"))
        trust = ["--ca-file", ca_file]
    fake = serve(tls=context)
    host, port = fake.url.partition("://")[2].split(":")
    pairs = []
    for number in range(5):
        out = tmp_path / f"{number}.jsonl"
        end = run(out, "--target", f"a={fake.url}", "--rate", "100", "--duration", "6", *trust)
        probe = report(out)["probe"]
        assert end["requests"] == 1200
        assert probe["max_rss_kib"] < 64 * 1024
        command = [sys.executable, PLAIN_CLIENT, scheme, host, port, ca_file]
        plain = float(subprocess.run(command, capture_output=True, text=True, check=True, timeout=60).stdout)
        pairs.append((probe["cpu_share"], plain))
        if probe["cpu_share"] < plain * MAX_CPU_RATIO:
            break
    print(f"{scheme}: (probe, plain client) {pairs} of a core, {probe['max_rss_kib']} KiB")
    assert all(share > 0.005 for share, _plain in pairs)
    assert min(share / plain for share, plain in pairs) < MAX_CPU_RATIO
