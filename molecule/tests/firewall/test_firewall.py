"""The host firewalls, tested over the network from both allowed and denied sources."""

import concurrent.futures
import itertools

import pytest

from tests.support.lab.clients import Client, Disks, play, wait_until_ready
from tests.support.lab.ports import connects
from tests.support.programs import succeeded

HOSTS = "playbooks/hosts.yml"
#: The ports that services in the lab listen on.
EDGE, NODE, REGISTRY, NAMES, INSIDE = (5001, 5002), (6379, 6380, 6381), 5000, 53, (8000, 8404)
CERTIFICATES, DISTRIBUTORS = 8200, {"lab-ops1", "lab-dr1", "lab-a1"}
PORTS = (22, NAMES, REGISTRY, CERTIFICATES, *EDGE, *NODE, *INSIDE)
NAME_SERVERS = {"lab-ops1", "lab-dr1"}
#: Redis ports by host. The standby's single host runs one node for each zone of the active region.
NODES = {"lab-a1": {6379}, "lab-b1": {6379}, "lab-c1": {6379}, "lab-dr1": {6379, 6380, 6381}}


def table(lab, name: str) -> str:
    return lab.host(name).run("nft list table inet holdfast").stdout


def may_reach(source: str | None, target: str, port: int) -> bool:
    """Whether the firewall should allow this connection. A `source` of None is the control machine."""
    if port == CERTIFICATES:
        return source is not None and target in DISTRIBUTORS
    if port == REGISTRY:
        return source is not None and target not in NODES
    if port in NODE:
        return source in NODES and port in NODES.get(target, set())
    return {22: source is None, NAMES: target in NAME_SERVERS}.get(port, port in EDGE and target in NODES)


def reachable_from(lab, source: str | None) -> set[tuple[str, int]]:
    """Every (host, port) that accepts a connection from `source`, probed in parallel."""
    tried = [(name, port) for name, port in itertools.product(lab.hosts, PORTS) if name != source]
    if source is None:
        with concurrent.futures.ThreadPoolExecutor(len(tried)) as pool:
            found = list(pool.map(lambda pair: connects(lab.hosts[pair[0]]["address"], pair[1], 4.0), tried))
        return {pair for pair, is_open in zip(tried, found, strict=True) if is_open}
    one = "(timeout 4 bash -c '</dev/tcp/{}/{}' 2>/dev/null && echo {} {}) &"
    script = " ".join(one.format(lab.hosts[name]["address"], port, name, port) for name, port in tried) + " wait"
    lines = lab.host(source).run(script).stdout.splitlines()
    return {(line.split()[0], int(line.split()[1])) for line in lines}


def test_each_source_reaches_exactly_the_allowed_ports(lab):
    for source in [None, *lab.hosts]:
        wanted = {
            (name, port)
            for name, port in itertools.product(lab.hosts, PORTS)
            if name != source and may_reach(source, name, port)
        }
        assert reachable_from(lab, source) == wanted, f"from {source or 'the control machine'}"


def test_port_scan_detects_an_extra_open_port(lab):
    zone = lab.serving[0]
    lab.host(zone).check_output("nft insert rule inet holdfast arriving tcp dport 6379 accept")
    try:
        assert (zone, 6379) in reachable_from(lab, "lab-ops1") and (zone, 6379) in reachable_from(lab, None)
    finally:
        lab.host(zone).check_output("systemctl restart holdfast-firewall")


@pytest.mark.long
def test_changing_the_rules_under_load_fails_no_request(lab):
    """Retries if requests failed during a disk stall, because the firewall may not have caused those failures."""
    disks = Disks(lab)
    for _ in range(3):
        disks.watch()
        failed = change_the_rules_under_load(lab)
        stalls = disks.stalls() if failed else {}
        if not failed or not stalls:
            break
        print(f"repeating after a disk stall: {stalls}; {failed}")
    assert not failed


def change_the_rules_under_load(lab) -> list[str]:
    """Change the rules and revert them with the playbook. Returns the requests that failed meanwhile."""
    wait_until_ready(lab)
    clients = [Client(lab, edge, mode) for edge in lab.edges for mode in ("cp", "ap")]
    for client in clients:
        client.start()
    more = [{"name": "more", "ports": [8999], "from": ["192.0.2.0/24"]}]
    try:
        # With hosts, clients and the control machine on two cores, an SSH connection can take over ten seconds.
        succeeded(
            play(
                HOSTS,
                "--tags",
                "firewall",
                "--limit",
                "zones",
                variables={"firewall_extra_openings": more},
                ANSIBLE_TIMEOUT="60",
            )
        )
        assert all("8999" in table(lab, name) for name in lab.serving)
    finally:
        back = play(HOSTS, "--tags", "firewall", "--limit", "zones", ANSIBLE_TIMEOUT="60")
        for client in clients:
            client.stopping.set()
            client.join(timeout=30)
    assert back.returncode == 0, back.stdout[-3000:]
    assert all("8999" not in table(lab, name) for name in lab.serving)
    assert all(client.done > 50 for client in clients), "the clients completed too few requests"
    return [failure for client in clients for failure in client.failed]


@pytest.mark.long
def test_new_rules_are_kept_when_connecting_through_a_jump_host(lab):
    """The new rules allow SSH only from the jump host.

    The role must not mistake that for a lockout and roll them back.
    """
    name, jump, data = "lab-dr1", lab.hosts["lab-ops1"]["address"], lab.data["ssh"]
    here = f"{lab.hosts[name]['address'].rpartition('.')[0]}.1"
    given = f"-o UserKnownHostsFile={data['known_hosts_file']} -o IdentitiesOnly=yes"
    through = f'-o ProxyCommand="ssh -i {data["key_file"]} {given} -W %h:%p {data["user"]}@{jump}"'
    behind = {"ansible_ssh_common_args": f"{given} {through}", "firewall_admin_networks": [jump]}
    succeeded(play(HOSTS, "--tags", "firewall", "--limit", name, variables={"firewall_admin_networks": [here, jump]}))
    try:
        succeeded(play(HOSTS, "--tags", "firewall", "--limit", name, variables=behind))
        assert not connects(lab.hosts[name]["address"], 22), "precondition: direct SSH to the host must be blocked"
    finally:
        both = play(
            HOSTS, "--tags", "firewall", "--limit", name, variables=behind | {"firewall_admin_networks": [here, jump]}
        )
        back = play(HOSTS, "--tags", "firewall", "--limit", name)
    assert both.returncode == back.returncode == 0, both.stdout[-3000:] + back.stdout[-3000:]
