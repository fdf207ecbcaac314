"""RFC 2136 updates against a real BIND: they are signed and atomic, and only one of two conflicting updates wins."""

import threading
import time
from unittest import mock

import dns.exception
import dns.flags
import dns.message
import dns.query
import dns.tsig
import dns.update
import pytest

from tests.support.named import ADDRESSES, EAST, MODULE, MOVER, OTHER, WEST, Named


@pytest.fixture
def blank(tmp_path):
    with Named(tmp_path) as server:
        yield server


@pytest.fixture
def named(blank):
    """A server that serves region east at epoch 1."""
    blank.apply(moves=False)
    return blank


def refused(server, *arguments, **options) -> str:
    """Assert that the update is refused and changes no record. Returns the error message."""
    before = server.records()
    with pytest.raises(MODULE.Refused) as problem:
        server.apply(*arguments, **options)
    assert server.records() == before
    return str(problem.value)


def test_the_first_run_creates_the_records_and_the_second_changes_nothing(blank):
    assert "holds no region yet" in refused(blank, "west", 2)
    before = blank.records()
    assert blank.apply(moves=False, check_mode=True)["changed"]
    assert blank.records() == before
    done = blank.apply(moves=False)
    assert done["changed"] and "cp 3 A 192.0.2.11" in done["diff"]["after"]
    assert blank.records() == EAST
    again = blank.apply("west", 7, moves=False)  # the initial region is ignored once records exist
    assert not again["changed"] and again["diff"]["before"] == again["diff"]["after"]
    assert blank.records() == EAST


def test_a_move_updates_all_records_and_is_idempotent(named):
    assert named.apply("west", 2, check_mode=True)["changed"]
    assert named.records() == EAST
    assert named.apply("west", 2) | {"diff": 0} == {"changed": True, "region": "west", "epoch": 2, "diff": 0}
    assert named.records() == WEST
    assert not named.apply("west", 2)["changed"]
    assert not named.apply("east", 1, moves=False)["changed"]


def test_removing_or_adding_an_edge_changes_only_the_address_records(named):
    fewer = {**ADDRESSES, "east": ["192.0.2.12"]}
    assert named.apply(moves=False, addresses=fewer)["changed"]
    assert named.records() == {"cp": ["192.0.2.12"], "ap": ["192.0.2.12"], "epoch": ["east 1"]}
    assert named.apply(moves=False)["changed"] and named.records() == EAST
    assert named.apply(moves=False, ttl_seconds=4)["changed"]
    assert "no edge for region east" in refused(named, moves=False, addresses={"west": ["198.51.100.11"]})


@pytest.mark.parametrize(
    ("region", "epoch", "expected"), [("north", 2, "is taken"), ("east", 1, "is below 2"), ("west", 1, "is below 2")]
)
def test_an_epoch_not_above_the_current_one_is_refused(named, region, epoch, expected):
    named.apply("west", 2)
    with pytest.raises(MODULE.Taken) as problem:
        named.apply(region, epoch)
    assert (
        expected in str(problem.value)
        and "dns_failover_epoch 3 or higher" in str(problem.value)
        and problem.value.held == 2
    )
    assert named.records() == WEST


def race(server, monkeypatch, *moves, **options):
    """Race the updates, so that all read the records before any writes.

    Returns each one's `changed` or error message.
    """
    barrier, results = threading.Barrier(len(moves)), {}
    read = MODULE.Primary.records

    def records(self):
        found = read(self)
        if not getattr(self, "has_met", False):
            self.has_met = True
            barrier.wait(timeout=60)
        return found

    monkeypatch.setattr(MODULE.Primary, "records", records)

    def move(number, region, epoch):
        try:
            results[number] = server.apply(region, epoch, **options)["changed"]
        except MODULE.Refused as error:
            results[number] = str(error)

    threads = [threading.Thread(target=move, args=(number, *one)) for number, one in enumerate(moves)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return [results[number] for number in range(len(moves))]


def test_one_of_two_conflicting_moves_wins_and_the_other_is_refused(named, monkeypatch):
    results = race(named, monkeypatch, ("west", 2), ("north", 2))
    assert sorted(map(str, results))[1] == "True" and "Epoch 2 is taken" in sorted(map(str, results))[0], results
    won = ("west", "north")[results.index(True)]
    assert named.records() == {"cp": ADDRESSES[won], "ap": ADDRESSES[won], "epoch": [f"{won} 2"]}


def test_two_identical_concurrent_moves_both_succeed(named, monkeypatch):
    assert sorted(race(named, monkeypatch, ("west", 2), ("west", 2))) == [False, True]
    assert named.records() == WEST


def test_only_one_of_two_concurrent_first_runs_creates_the_records(blank, monkeypatch):
    assert sorted(race(blank, monkeypatch, ("west", 2), ("north", 2), moves=False)) == [False, True]
    [held] = blank.records()["epoch"]
    assert blank.records()["cp"] == ADDRESSES[held.split()[0]]


def test_control_without_the_prerequisite_both_conflicting_moves_succeed(named, monkeypatch):
    monkeypatch.setattr(dns.update.UpdateMessage, "present", lambda *_: None)
    assert race(named, monkeypatch, ("west", 2), ("north", 2)) == [True, True]


def test_a_bad_tsig_key_is_detected_even_when_nothing_changes(named):
    for options in ({}, {"check_mode": True}):
        output = refused(named, moves=False, key_secret=OTHER, **options)
        assert "dns_failover_update_key_secret is not the secret" in output and OTHER not in output
        assert "does not know the key stranger." in refused(named, moves=False, key_name="stranger", **options)
        for name in ("faces", "partial"):
            output = refused(named, moves=False, key_name=name, key_secret=OTHER, **options)
            assert "REFUSED" in output and f"must let the key {name}. update A, AAAA, CNAME and TXT" in output


def test_clock_skew_is_reported(named, monkeypatch):
    real = time.time
    monkeypatch.setattr(time, "time", lambda: real() - 1000)
    assert "chronyc tracking" in refused(named, "west", 2)


def test_a_missing_zone_is_reported(named):
    assert "has no zone for epoch.kv.elsewhere. (REFUSED)" in refused(named, zone="elsewhere", domain="kv.elsewhere")
    assert "or dns_failover_update_zone" in refused(named, "west", 2, zone="kv.example")


def test_an_ambiguous_epoch_record_is_refused(named):
    update = dns.update.Update("example.")
    update.use_tsig(dns.tsig.Key("mover", MOVER, "hmac-sha256"))
    update.add("epoch.kv", 3, "TXT", '"west 9"')
    dns.query.tcp(update, "127.0.0.1", port=named.port)
    assert "not a single string" in refused(named, "west", 10)


def test_a_move_fails_while_the_server_is_down_and_succeeds_on_retry(named):
    named.stop()
    with pytest.raises(MODULE.Refused, match=r"TCP port \d+.*Nothing was changed"):
        named.apply("west", 2)
    named.start()
    assert named.records() == EAST
    assert named.apply("west", 2)["changed"] and named.records() == WEST


def test_an_update_succeeds_despite_a_lost_response(named, monkeypatch):
    real, lost = dns.query.tcp, []

    def tcp(message, *arguments, **options):
        answer = real(message, *arguments, **options)
        if isinstance(message, dns.update.UpdateMessage) and not lost:
            lost.append(answer)
            raise dns.exception.Timeout
        return answer

    monkeypatch.setattr(dns.query, "tcp", tcp)
    assert named.apply("west", 2)["changed"] and lost and named.records() == WEST


def test_repeated_timeouts_report_an_unknown_outcome(named, monkeypatch):
    real = dns.query.tcp

    def tcp(message, *arguments, **options):
        if isinstance(message, dns.update.UpdateMessage):
            raise dns.exception.Timeout
        return real(message, *arguments, **options)

    monkeypatch.setattr(dns.query, "tcp", tcp)
    assert "not known whether" in refused(named, "west", 2)


def test_an_unsigned_response_is_rejected(named, monkeypatch):
    real = dns.query.tcp

    def tcp(message, *arguments, **options):
        bare = dns.message.make_query(message.question[0].name, message.question[0].rdtype)
        answer = real(bare, *arguments, **options)
        answer.flags |= dns.flags.AA
        return answer

    monkeypatch.setattr(dns.query, "tcp", tcp)
    assert "without a signature" in refused(named, "west", 2)


def test_a_server_with_an_outdated_zone_is_reported(named):
    named.apply("west", 2)
    assert MODULE.behind(["127.0.0.1", "127.0.0.9"], named.port, "kv.example", ("west", 2), 2) == ["127.0.0.9"]
    assert MODULE.behind(["127.0.0.1"], named.port, "kv.example", ("west", 3), 0.5) == ["127.0.0.1"]


def test_a_move_that_loses_every_race_is_refused(tmp_path, monkeypatch):
    monkeypatch.setattr(MODULE, "TRIES", 1)
    for method, result in {"held": ("east", 1), "records": None, "update": False}.items():
        monkeypatch.setattr(MODULE.Primary, method, mock.Mock(return_value=result))
    with pytest.raises(MODULE.Refused, match="keeps changing"):
        Named(tmp_path).apply("west", 2)


def test_a_malformed_response_is_reported(tmp_path, monkeypatch):
    for transport in ("tcp", "udp"):
        monkeypatch.setattr(dns.query, transport, mock.Mock(side_effect=dns.exception.FormError))
    with pytest.raises(MODULE.Refused, match="malformed"):
        Named(tmp_path).apply("west", 2)
