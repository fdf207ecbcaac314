"""The name servers' health checks of the edges, against minimal TLS servers."""

import asyncio
import ssl
import time
from pathlib import Path
from types import SimpleNamespace

import pytest
from holdfast_ops.hosts.routes import dns_check_targets

from tests.support.authority import Authority, pem
from tests.support.role_modules import load_file

FILE = str(Path(__file__).parents[3] / "roles/dns_failover/files/dns-failover-watch")
MODULE = load_file(FILE)


def verdicts(checks: str) -> str:
    """Return the edge's state after each check: U (up), D (down) or ? (unknown).

    Each character of `checks` is a result: 1 (passed), 0 (failed), s (failed while the checker stalled) or f (fenced).
    """
    judge, seen = MODULE.Judge(), ""
    for check in checks:
        judge.add(check == "1", check == "s", check == "f")
        seen += {None: "?", True: "U", False: "D"}[judge.up]
    return seen


@pytest.mark.parametrize(
    ("checks", "expected"),
    [
        ("1", "U"),
        ("0", "D"),
        ("1f11", "UDDU"),
        ("1010101", "UUUUUUU"),  # a single failure is ignored
        ("1100", "UUUD"),
        ("0011", "DDDU"),
        ("00101", "DDDDD"),
        ("11sss11", "UUUUUUU"),  # the checker's own stall is not the edge's fault
        ("1sssss", "UUUUUD"),  # but repeated failures count even during a stall
        ("sss0", "???D"),
    ],
)
def test_two_consecutive_checks_change_the_state(checks, expected):
    assert verdicts(checks) == expected


@pytest.mark.parametrize(
    ("checks", "expected"),
    [
        (["1fff", "0011", "0011"], ["UDDD", "DDUU", "DDUU"]),  # a switchover: the new region's edges come up together
        (["1111", "0011"], ["UUUU", "DDDU"]),
        (["01000"], ["DUUDD"]),
    ],
)
def test_one_passed_check_suffices_only_while_all_edges_are_down(tmp_path, monkeypatch, checks, expected):
    """Each string is one edge's results, in the notation of `verdicts`."""
    rounds, barrier = [], asyncio.Barrier(len(checks))

    def scripted(number, results):
        reasons = ({"1": "", "0": "refused", "f": MODULE.FENCED}[result] for result in results)
        return SimpleNamespace(
            address=f"127.0.0.{number}", health=MODULE.Judge(), check=lambda: asyncio.sleep(0, next(reasons))
        )

    async def next_round(_started, _interval):
        if await barrier.wait() == len(checks) - 1:
            rounds.append([line.split()[-1][0] for line in (tmp_path / "cp").read_text().splitlines()])
        if len(rounds) == len(checks[0]):
            raise asyncio.CancelledError

    async def run():
        targets = [scripted(number, results) for number, results in enumerate(checks, 1)]
        async with asyncio.TaskGroup() as group:
            for target in targets:
                group.create_task(MODULE.watch("cp", targets, target, 1))

    monkeypatch.setattr(MODULE, "STATES", tmp_path)
    monkeypatch.setattr(MODULE, "STALLS_FORGIVEN", 0)
    monkeypatch.setattr(MODULE, "next_round", next_round)
    asyncio.run(run())
    assert ["".join(states) for states in zip(*rounds, strict=True)] == expected


@pytest.mark.parametrize("check_goes_on", [False, True])
def test_a_stall_during_a_check_is_noticed(check_goes_on):
    async def check() -> bool:
        assert not MODULE.Clock().stop()
        clock = MODULE.Clock()
        time.sleep(MODULE.STALL_SEC + 0.11)
        if check_goes_on:
            await asyncio.sleep(0.01)
        return clock.stop()

    assert asyncio.run(check())


@pytest.fixture(scope="module")
def certificate(tmp_path_factory) -> Path:
    place = tmp_path_factory.mktemp("pki") / "edge.pem"
    authority = Authority("Test root")
    place.write_text("".join(map(pem, authority.issue(["edge"]))))
    Path(f"{place}.crt").write_text(pem(authority.certificate))
    return place


class Edge:
    """A fake edge that responds to every request with ``answer``, or hangs if that is None."""

    def __init__(self) -> None:
        self.answer: bytes | None = self.of("a")
        self.connections = 0
        self.writers: list[asyncio.StreamWriter] = []

    @staticmethod
    def of(zone: str, status: str = "200 OK", more: str = "") -> bytes:
        body = f'{{"zone": "{zone}"}}'
        return f"HTTP/1.1 {status}\r\nContent-Length: {len(body)}\r\n{more}\r\n{body}".encode()

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connections += 1
        self.writers.append(writer)
        try:
            while await reader.readuntil(b"\r\n\r\n"):
                if self.answer is not None:
                    writer.write(self.answer)
        except (asyncio.IncompleteReadError, OSError):
            writer.close()


def with_edge(
    certificate: Path, scenario, host="edge", trusted=True, seconds: float = 30, zone="a", **addresses: str
) -> None:
    """Run ``scenario`` against a fake edge. ``seconds`` is the check timeout."""

    async def run() -> None:
        edge = Edge()
        served = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        served.load_cert_chain(certificate)
        server = await asyncio.start_server(edge.serve, "127.0.0.1", 0, ssl=served)
        tls = ssl.create_default_context(cafile=f"{certificate}.crt" if trusted else None)
        port = server.sockets[0].getsockname()[1]
        target = MODULE.Target({"address": "127.0.0.1", "zone": zone, "host": host} | addresses, port, seconds, tls)
        await scenario(edge, target, server)
        target.close()
        server.close()

    asyncio.run(run())


def test_an_edge_is_alive_while_its_own_zone_answers_200(certificate):
    async def scenario(edge, target, _server):
        assert await target.check() == ""
        edge.answer = edge.of("b")
        assert "zone b answered" in await target.check()
        edge.answer = edge.of("a", "503 Service Unavailable")
        assert "503" in await target.check()
        edge.answer = edge.of("a")
        assert await target.check() == ""

    with_edge(certificate, scenario)


def test_an_edge_behind_the_same_nat_is_checked_at_its_private_address(certificate):
    async def scenario(_edge, target, _server):
        assert await target.check() == "" and target.address == "127.0.0.2"

    with_edge(certificate, scenario, address="127.0.0.2", via="127.0.0.1")


def test_health_checks_reuse_a_connection_and_reconnect_periodically(certificate):
    async def scenario(edge, target, _server):
        for _ in range(MODULE.CHECKS_PER_CONNECTION):
            assert await target.check() == ""
        assert edge.connections == 1
        assert await target.check() == ""
        assert edge.connections == 2
        # An idle connection that the edge has closed does not count as a failure.
        edge.writers[-1].transport.abort()
        assert await target.check() == ""
        assert edge.connections == 3
        edge.answer = edge.of("a", more="Connection: close\r\n")
        assert await target.check() == ""
        assert await target.check() == ""
        assert edge.connections == 4

    with_edge(certificate, scenario)


@pytest.mark.parametrize(
    "answer", [None, b"", b"HTTP/1.1 200 OK\r\n\r\n", b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nabc", b"x" * 70000]
)
def test_a_timeout_or_malformed_response_fails_the_check(certificate, answer):
    async def scenario(edge, target, _server):
        edge.answer = answer
        assert await target.check() != ""
        edge.answer = edge.of("a")
        target._timeout = 30
        assert await target.check() == "", "the check must pass once the edge recovers"

    with_edge(certificate, scenario, seconds=30 if answer else 0.5)


def test_a_refused_connection_fails_the_check(certificate):
    async def scenario(edge, target, server):
        assert await target.check() == ""
        server.close()
        for writer in edge.writers:
            writer.transport.abort()
        assert "refused" in (await target.check()).lower() or "connect" in (await target.check()).lower()

    with_edge(certificate, scenario)


@pytest.mark.parametrize(("host", "trusted"), [("other", True), ("edge", False)])
def test_an_invalid_certificate_fails_the_check(certificate, host, trusted):
    async def scenario(_edge, target, _server):
        assert "certificate" in (await target.check()).lower()

    with_edge(certificate, scenario, host, trusted)


def test_a_numeric_zone_name_is_supported(certificate):
    """The inventory has the integer `zone: 1`, and the edge reports it as a string."""
    [watched] = dns_check_targets([{"zone": 1, "address": "127.0.0.1"}], {})

    async def scenario(edge, target, _server):
        edge.answer = edge.of("1")
        assert await target.check() == ""

    with_edge(certificate, scenario, zone=watched["zone"])
