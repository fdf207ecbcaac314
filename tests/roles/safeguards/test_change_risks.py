"""What preflight refuses, by comparing a change with the running system.

The proof group `mistakes` does so on the lab.
"""

import pytest
from holdfast_ops.changes import firewall, memory, names, risks, service
from holdfast_ops.rollout.checks import host_problems, unserved_modes, zones_first

from tests.support.role_rendering import render

MIB, GIB = 1 << 20, 1 << 30
APPLICATION, STANDBY = "198.51.100.7", "192.0.2.21"
NODE = {"name": "redis_node", "ports": [6379], "from": [STANDBY, "containers"]}
DNS = {"name": "dns_udp", "ports": [53], "protocol": "udp", "from": ["any"]}
WEB = {"name": "web", "ports": [8080], "from": ["any"]}


def kinds(found):
    return [risk["kind"] for risk in found]


def edge(*sources, port=5001):
    return {"name": "edge", "ports": [port], "from": list(sources)}


def rules(*openings, extra=()):
    given = {"ssh_port": 22, "admin_networks": ["192.0.2.1"], "builtin_openings": []}
    given |= {"openings": list(openings), "extra_openings": list(extra)}
    return render(
        "firewall", "rules.nft", ansible_managed="", **{f"firewall_{name}": value for name, value in given.items()}
    )


def listener(port, program="dockerd", protocol="tcp"):
    return {"port": port, "program": program, "protocol": protocol}


@pytest.mark.parametrize(
    ("before", "after", "needed", "expected"),
    [
        pytest.param([edge("any")], [edge("198.51.10.0/24")], [], ["clients"], id="a wrong network"),
        pytest.param([edge("any")], [edge("2001:db8::/32", STANDBY)], [], ["clients"], id="the wrong address family"),
        pytest.param([edge("any")], [edge("198.51.100.9/24", STANDBY)], [], [], id="a narrower network"),
        pytest.param([edge(STANDBY)], [edge(STANDBY), WEB], [], [], id="a client that was locked out before"),
        pytest.param([edge("any"), NODE], [edge(APPLICATION), NODE], [], [], id="a host that leaves"),
        pytest.param([edge("any"), NODE], [WEB], [6379], ["ports", "clients"], id="a replaced list"),
        pytest.param([edge("any")], [edge("any"), WEB], [6379], [], id="a port that was closed before"),
        pytest.param([edge("any")], [edge("any", port=443)], [443], ["ports", "clients"], id="another client port"),
        pytest.param([edge("any"), DNS], [edge("any")], [53], ["ports"], id="the last name server"),
        pytest.param([edge("any"), DNS], [edge("any")], [], [None], id="one of several name servers"),
    ],
)
def test_firewall_changes(before, after, needed, expected):
    usage = {
        "rules": rules(*before),
        "new": False,
        "listeners": [listener(5001), listener(6379), listener(53, "gdnsd", "udp")],
        "edge_ports": [5001],
        "clients": [(APPLICATION, 5001), (STANDBY, 5001)],
    }
    assert kinds(firewall.risks(usage, rules(*after), needed)) == expected
    assert firewall.risks(usage | {"rules": rules(*after)}, rules(*after), needed) == [], "it is already deployed"


@pytest.mark.parametrize(
    ("program", "extra", "expected"),
    [
        (listener(8080, "nginx"), [], ["software"]),
        (listener(8080, "nginx"), [WEB], []),
        (listener(8080, "the kernel", "udp"), [WEB], ["software"]),
        (listener(9100, "prometheus-node"), [], ["software"]),
        (listener(68, "systemd-network", "udp"), [], []),
    ],
)
def test_other_software_on_a_new_host(program, extra, expected):
    usage = {"rules": "", "new": True, "listeners": [listener(22, "sshd"), program], "edge_ports": [], "clients": []}
    exporters = {"name": "exporters", "ports": [9100], "from": [STANDBY]}
    assert kinds(firewall.risks(usage, rules(exporters, extra=extra), [])) == expected


@pytest.mark.parametrize(
    ("used", "maxmemory", "container", "refused"),
    [
        pytest.param(GIB, GIB, 2 * GIB, False, id="unchanged, although full"),
        pytest.param(GIB, GIB + MIB, 3 * GIB, False, id="raised a little while full"),
        pytest.param(100 * MIB, 200 * MIB, 400 * MIB, False, id="lowered with room to spare"),
        pytest.param(100 * MIB, 16 * MIB, GIB, True, id="below the data"),
        pytest.param(2 * MIB, 2048, 4096, True, id="megabytes instead of bytes"),
        pytest.param(2 * MIB, 10 * GIB, 20 * GIB, True, id="a digit too many"),
        pytest.param(2 * MIB, GIB, 200 * MIB, True, id="a container below maxmemory"),
        pytest.param(GIB, GIB, GIB + MIB, True, id="a container below the process"),
    ],
)
def test_memory_changes(used, maxmemory, container, refused):
    backlog = 40 * MIB
    node = {
        "name": "db_g1",
        "data": used,
        "resident": used + 20 * MIB,
        "maxmemory": GIB + backlog,
        "container": 2 * GIB + backlog,
    }
    assert set(kinds(memory.risks([node], 4 * GIB, maxmemory, container, backlog))) == (
        {"memory"} if refused else set()
    )


@pytest.mark.parametrize(
    ("change", "switches", "expected"),
    [
        ({}, ["on 1 a"], []),
        ({"edge_ports": [5002, 5001]}, [], ["ports"]),
        ({"certificate_names": ["DNS:cp.kv.exmaple.net"]}, [], ["names"]),
        ({"certificate_names": ["DNS:CP.kv.example.net", "DNS:kv.example.net"]}, [], []),
        ({"has_witness": False}, ["off 1 a", "on 2 b"], ["failover"]),
        ({"has_witness": False}, ["on 2 a", "off 3 b"], []),
        ({"has_witness": False, "has_standby": False}, ["on 1 a"], ["failover", None]),
        ({"has_witness": False, "has_standby": False}, [""], [None]),
    ],
)
def test_service_changes(change, switches, expected):
    zone = {
        "edge_ports": [5001, 5002],
        "certificate_names": ["DNS:cp.kv.example.net"],
        "has_standby": True,
        "has_witness": True,
    }
    hosts = [{"switches": [switch]} for switch in switches]
    assert kinds(service.risks(zone | {"rsyslog_files": []}, zone | change, hosts)) == expected


def test_the_suggested_override_accepts_everything_that_was_refused_or_accepted():
    found = [{"kind": kind, "message": f"About {kind}."} for kind in ("clients", "ports", None)]
    override = risks.review(found, {"ports"}, False).refusal.rpartition("-e accept_changes=")[2]
    assert override == "clients,ports"
    assert risks.review(found, risks.accepted_kinds(override), False) == ("", [risk["message"] for risk in found])


@pytest.mark.parametrize("emergency", [True, False])
def test_an_emergency_only_gets_warnings(emergency):
    found = service.risks({"rsyslog_files": ["/etc/rsyslog.d/siem.conf"]}, {}, [])
    refusal, warnings = risks.review(found, set(), emergency)
    assert ("siem.conf" in refusal, bool(warnings)) == (not emergency, emergency)


def named(*dns_names):
    return [f"DNS:{name}" for name in ("a1", *dns_names)]


@pytest.mark.parametrize(
    ("dns_names", "edit", "kept"),
    [
        (["cp.kv.test", "ap.kv.test"], {}, {}),
        (["cp.kv.test", "ap.kv.test"], {"edge_ports": [5443, 5002]}, {"edge_cp_port": 5001}),
        (["cp.vk.test", "ap.vk.test"], {"domain": "vk.test"}, {"public_domain": "kv.test"}),
        ([], {"domain": "kv.test"}, {}),
    ],
    ids=["no edit", "a port", "a misspelt domain", "names of the inventory's own"],
)
def test_a_runbook_keeps_the_deployed_ports_and_domain(dns_names, edit, kept):
    deployed = {"edge_ports": [5001, 5002], "certificate_names": named("cp.kv.test", "ap.kv.test")}
    wanted = {"edge_ports": [5001, 5002], "certificate_names": named(*dns_names), "domain": "kv.test"} | edit
    assert service.deployed_values(deployed, wanted) == kept


@pytest.mark.parametrize(
    ("domains", "domain", "cp_port", "expected"),
    [(["kv.test"], "kv.test", 5001, []), (["kv.test"], "vk.test", 443, ["names", "ports"]), ([], "vk.test", 443, [])],
    ids=["no edit", "both", "a new server"],
)
def test_name_server_changes(domains, domain, cp_port, expected):
    assert kinds(names.risks(domains, {"cp": 5001, "ap": 5002}, domain, {"cp": cp_port, "ap": 5002})) == expected


@pytest.mark.parametrize(
    ("edge", "is_zone", "fails"),
    [
        ({"CP": "ready", "AP": "ready"}, True, False),
        ({"CP": "standby", "AP": "standby"}, True, False),
        ({"CP": "fenced", "AP": "fenced"}, True, False),
        ({"CP": "no_quorum", "AP": "ready"}, True, True),
        ({}, True, True),
        ({}, False, False),
    ],
)
def test_a_deployment_fails_on_a_zone_that_does_not_serve_unless_that_is_intended(edge, is_zone, fails):
    assert bool(host_problems({"edge": edge, "failing": []}, [], is_zone)) == fails


def test_a_mode_is_served_only_by_a_ready_edge():
    results = [{"edge": {"CP": "fenced", "AP": "ready"}}, {"edge": {"CP": "standby", "AP": "standby"}}, {}]
    assert unserved_modes(results) == ["CP"]


def test_the_override_is_a_list_of_known_kinds():
    assert risks.accepted_kinds("Clients, ports") == risks.accepted_kinds(["clients", "ports"]) == {"clients", "ports"}
    with pytest.raises(ValueError, match="true"):
        risks.accepted_kinds(True)


def test_unverified_and_broken_zones_go_first_unless_batches_depend_on_the_order():
    checks = [{}, {"failing": ["a check"]}, {"failing": ["a check"], "unverified": True}]
    assert (zones_first("abc", checks, 1), zones_first("abc", checks, [1, 2])) == (["c", "b"], [])


@pytest.mark.parametrize(
    ("host_gib", "nodes", "maxmemory", "is_short"),
    [(3.8, 1, GIB, False), (1.9, 1, GIB, True), (3.8, 3, GIB, True), (7.7, 3, GIB, False), (31.2, 1, 15 * GIB, False)],
)
def test_a_host_below_the_sizing_page_gets_a_warning(host_gib, nodes, maxmemory, is_short):
    assert bool(memory.shortage(int(host_gib * GIB), nodes, maxmemory, 38 * MIB)) is is_short
