"""What must remain while hosts are down, and how a host finds out what works."""

import json
import socketserver
import threading

import dns.message
import dns.rcode
import dns.rrset
import pytest
from holdfast_ops.hosts.remaining import upkeep_remaining

from tests.support.local_servers import free_port, http_server
from tests.support.plays import run_play
from tests.support.role_modules import load
from tests.support.stubs import Reply, Stub

PROBE = load("upkeep", "upkeep_probe")
EAST, ONE_HOST, THREE_HOSTS = ("a1", "b1", "c1"), ("d1",) * 3, ("d1", "e1", "f1")


def judge(outage, down="", *, armed=False, east=EAST, west=ONE_HOST, edges=EAST, name_servers=("o1", "d1"), auto=None):
    """`down` names broken hosts or their parts.

    `auto` overrides the state of automatic failover by host. The witness is on o1.
    """

    def works(host, part):
        return not {host, f"{host}/{part}"} & set(down.split())

    def nodes(hosts):
        node = {
            "reachable": True,
            "role": "primary" if hosts == east else "replica",
            "state": "member",
            "region": "east",
            "region_epoch": 1,
        }
        return {
            f"db_g{n}": node
            | {"confirmed": works(host, "confirmation"), "awaits_verification": not works(host, "verification")}
            if works(host, "node")
            else {"reachable": False, "reason": "connect"}
            for n, host in enumerate(hosts)
        }

    def report(host):
        region, epoch, own, peers = ("east", 1, east, west) if host in east else ("west", 0, west, east)
        state = ("armed" if armed else "off") if works("o1", "witness") else "no_witness"
        return {
            "status": {"region": region, "serving_epoch": epoch, "nodes": nodes(own), "peers": nodes(peers)}
            if host in own
            else {},
            "auto": {"state": (auto or {}).get(host, state)},
            "switches": ["on 2 f00" if armed else ""],
            "modes": [mode for mode in ("cp", "ap") if host in edges and works(host, "edge") and works(host, mode)],
            "name_servers": {server: works(server, "dns") for server in name_servers},
        }

    regions = {
        name: {
            "nodes": [{"name": f"db_g{n}", "host": host} for n, host in enumerate(hosts)],
            "edges": [{"host": host} for host in served],
        }
        for name, hosts, served in (("east", east, edges), ("west", west, west))
        if hosts
    }
    results = [{"item": host, "report": report(host)} for host in (*east, *west, "o1") if works(host, "ssh")]
    return upkeep_remaining(results, [outage.split()], regions, "o1")


@pytest.mark.parametrize(
    ("outage", "down", "layout", "lacking"),
    [
        ("a1", "b1", {}, "quorum"),
        ("a1", "b1/confirmation", {}, "quorum"),
        ("a1", "b1/verification", {}, "db_g1"),
        ("a1", "", {"east": ("a1",) * 3, "edges": ["a1"]}, "dr_failback"),
        ("a1", "b1/edge c1/edge", {}, "edge"),
        ("a1", "b1/ap c1/ap", {}, "AP"),
        ("a1/edge b1/edge", "a1/ssh b1/ssh c1/edge", {}, "edge"),
        ("d1", "o1/dns", {}, "name server"),
        ("a1", "o1", {"name_servers": ["a1", "o1"]}, "name server"),
        ("d1", "o1/witness", {"armed": True}, "auto off --confirm east`"),
        ("o1", "d1/node", {"armed": True}, "auto off`"),
        ("o1/witness", "d1", {"armed": True}, "leases"),
        ("d1", "o1/witness e1", {"armed": True, "west": THREE_HOSTS}, "leases"),
        ("d1", "", {"armed": True, "auto": dict.fromkeys(EAST, "off")}, "leases"),  # a blank witness
        ("d1", "", {"armed": True, "auto": {"b1": "no_witness"}}, "b1"),
        ("d1", "a1/ssh b1/ssh c1/ssh", {"armed": True}, "leases"),
    ],
)
def test_the_last_one_that_works_is_not_taken_down(outage, down, layout, lacking):
    [refusal] = judge(outage, down, **layout)["refusals"]
    assert lacking in refusal


@pytest.mark.parametrize(
    ("outage", "down", "layout"),
    [
        ("a1", "b1/edge", {}),
        ("a1", "a1/verification", {}),
        ("a1", "b1/confirmation", {"west": ()}),
        ("a1", "a1/node a1/edge a1/dns b1 c1/edge o1", {"name_servers": ["a1", "o1"]}),
        ("a1/edge b1/edge", "", {}),
        ("a1", "o1/witness", {"armed": True}),
        ("a1", "", {"name_servers": []}),
        ("d1", "o1/witness", {}),
        ("d1", "o1/witness", {"armed": True, "west": THREE_HOSTS}),
        ("d1", "o1/witness d1/node", {"armed": True}),
        ("d1", "", {"armed": True, "auto": dict.fromkeys(EAST, "paused")}),
        ("o1", "a1 b1 c1", {"armed": True}),
    ],
)
def test_an_outage_that_takes_away_nothing_essential_is_allowed(outage, down, layout):
    assert judge(outage, down, **layout)["refusals"] == []


@pytest.mark.parametrize(
    ("outage", "layout", "missing"),
    [
        ("a1", {"edges": ["a1"]}, "edge"),
        ("o1", {"name_servers": ["o1"]}, "name server"),
        ("d1", {}, "standby"),
        ("o1", {"armed": True}, "witness"),
    ],
)
def test_the_plan_names_what_the_layout_has_only_once(outage, layout, missing):
    verdict = judge(outage, **layout)
    assert not verdict["refusals"] and [missing in line for line in verdict["missing"]] == [True]
    assert judge("b1", **layout) == {"refusals": [], "missing": []}


class NameServer(socketserver.DatagramRequestHandler):
    def handle(self):
        response = dns.message.make_response(dns.message.from_wire(self.packet))
        if str(response.question[0]) == "epoch.kv.example. IN TXT":
            response.answer.append(dns.rrset.from_text("epoch.kv.example.", 3, "IN", "TXT", '"east 1"'))
        else:
            response.set_rcode(dns.rcode.REFUSED)
        self.wfile.write(response.to_wire())


@pytest.fixture
def name_server():
    with socketserver.UDPServer(("127.0.0.1", 0), NameServer) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        yield {"name": "a1", "address": "127.0.0.1", "port": server.server_address[1]}
        server.shutdown()


def test_a_name_server_counts_only_if_it_serves_the_domain(name_server):
    assert PROBE.answers(name_server, "kv.example")
    assert not PROBE.answers(name_server, "other.example")


def test_an_edge_counts_only_if_it_serves_from_its_own_zone():
    with http_server(lambda _: '{"zone": "a"}') as edge:
        url = f"http://127.0.0.1:{edge.server_port}"
        assert (PROBE.serves(url, "a"), PROBE.serves(url, "b")) == (True, False)
        edge.shutdown()
    assert not PROBE.serves(url, "a")


def test_an_empty_host_and_a_release_without_automatic_failover_give_a_report(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    assert PROBE.probe(["db_g1"], "a", [], "", [])["status"] == {}
    Stub(tmp_path / "holdfast", {"region status": json.dumps({"nodes": {}}), "region *": Reply(code=2)})
    report = PROBE.probe(["db_g1"], "a", [], "", [])
    assert (report["status"], report["auto"]) == ({"nodes": {}}, {})


@pytest.mark.parametrize("other_answers", [True, False])
def test_a_dry_run_judges_after_a_host_has_dropped_out(tmp_path, name_server, other_answers):
    other = name_server | {"name": "o1"} | ({} if other_answers else {"port": free_port()})
    given = {
        "upkeep_regions": {},
        "upkeep_outages": [["a1"]],
        "upkeep_domain": "kv.example",
        "upkeep_name_servers": [name_server, other],
    }
    hosts = {"a1": {}, "b1": {"ansible_connection": "ssh", "ansible_host": "127.0.0.1", "ansible_port": free_port()}}
    check = [
        {"ansible.builtin.include_role": {"name": "upkeep", "tasks_from": "remaining"}},
        {"ansible.builtin.debug": {"msg": "ALLOWED"}},
    ]
    plays = [
        {"hosts": "all", "gather_facts": False, "tasks": [{"ansible.builtin.ping": {}}]},
        {"hosts": "all", "gather_facts": False, "serial": 1, "any_errors_fatal": True, "tasks": check},
    ]
    output = run_play(tmp_path, json.dumps(plays), "--check", hosts=hosts, variables=given).stdout
    assert ("ALLOWED" in output, "holdfast-deploy names" not in output) == (other_answers, other_answers), output
