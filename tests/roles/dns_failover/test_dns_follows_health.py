"""With a witness, DNS points to the other region only while that region alone has a healthy edge.

Uses the real gdnsd.
"""

import subprocess
from types import SimpleNamespace

import dns.message
import dns.query

from tests.support.local_servers import free_port
from tests.support.role_modules import load_file
from tests.support.role_rendering import render
from tests.support.waiting import wait_for

EAST, WEST = "127.0.0.11", "127.0.0.14"
WATCH = load_file("roles/dns_failover/files/dns-failover-watch")


def test_the_answers_follow_the_healthy_region_and_expire_sooner_during_an_outage(tmp_path, monkeypatch):
    monkeypatch.setattr(WATCH, "STATES", tmp_path)
    port = free_port()
    given = {
        "dns_failover_domain": "kv.test",
        "dns_failover_bind_address": f'"127.0.0.1:{port}"\n run_dir => {tmp_path}\n state_dir => {tmp_path}',
        "dns_failover_name_servers": [{"name": f"ns{n}.kv.test", "address": f"127.0.0.{n}"} for n in (1, 2)],
        "dns_failover_regions": {"east": [{"zone": "a", "address": EAST}], "west": [{"zone": "d", "address": WEST}]},
        "dns_failover_follows_health": True,
    }
    (tmp_path / "zones").mkdir()
    for template, name in (("config", "config"), ("zone", "zones/kv.test")):
        text = render("dns_failover", template, **given)
        (tmp_path / name).write_text(
            text.replace("@epoch@", "1").replace("@region@", "east").replace("/run/holdfast-dns", str(tmp_path))
        )

    def report(east, west):
        targets = [
            SimpleNamespace(address=address, health=SimpleNamespace(up=state == "UP"))
            for address, state in ((EAST, east), (WEST, west))
        ]
        for mode in ("cp", "ap"):
            WATCH.write(mode, targets)

    def answers():
        try:
            reply = dns.query.tcp(dns.message.make_query("cp.kv.test", "A"), "127.0.0.1", 2, port)
        except OSError:
            return []
        return [(record.address, records.ttl) for records in reply.answer for record in records]

    report("UP", "UP")
    server = subprocess.Popen(["gdnsd", "-c", tmp_path, "start"])
    try:
        for east, west, expected in (
            ("UP", "UP", (EAST, 3)),
            ("DOWN", "UP", (WEST, 1)),  # also just after a switchover to east, until gdnsd reads the new results
            ("UP", "DOWN", (EAST, 3)),
            ("DOWN", "DOWN", (EAST, 1)),
        ):
            report(east, west)
            wait_for(f"east {east}, west {west}", lambda expected=expected: answers() == [expected], seconds=20)
    finally:
        server.terminate()
        server.wait()
