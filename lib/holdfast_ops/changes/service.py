"""Changes that would break every zone for its clients or peers, although each zone would still pass its own checks."""

from collections.abc import Iterator, Sequence
from typing import TypedDict

from holdfast.nodes import switch

from .risks import Risk, listed


class Endpoints(TypedDict):
    edge_ports: list[int]  # CP, AP
    certificate_names: list[str]


class Zone(Endpoints):
    has_standby: bool
    has_witness: bool


class Wanted(Zone):
    domain: str


class Deployed(Zone):
    exists: bool
    switches: list[str]  # each node's setting of automatic failover
    epoch: int  # the highest region epoch of the host's nodes, or 0
    rsyslog_files: list[str]  # on a new host


def _lost_names(deployed: Endpoints, wanted: Zone) -> list[str]:
    kept = {name.lower() for name in wanted["certificate_names"]}
    return [name.removeprefix("DNS:") for name in deployed["certificate_names"] if name.lower() not in kept]


def _for_clients(deployed: Deployed, wanted: Zone) -> Iterator[Risk]:
    if deployed["edge_ports"] != wanted["edge_ports"]:
        cp, ap = deployed["edge_ports"]
        message = (
            f"Clients, name servers and the other edges reach this edge on ports {cp} and {ap}, so changing them is an "
            f"outage. Set edge_cp_port: {cp} and edge_ap_port: {ap}, and offer other ports through a load balancer."
        )
        yield Risk(kind="ports", message=message)
    if lost := _lost_names(deployed, wanted):
        message = (
            f"The edge's certificate would lose {listed(lost)}, so TLS would fail for clients that use those names. "
            "Check public_domain and load_balancer_names."
        )
        yield Risk(kind="names", message=message)


def _for_failover(deployed: Deployed, wanted: Zone, armed: bool) -> Iterator[Risk]:
    if armed and deployed["has_witness"] and not (wanted["has_witness"] and wanted["has_standby"]):
        message = (
            "Automatic failover is armed, so the service would stop without its witness and standby. "
            "First run `sudo holdfast region auto off` on a host of the active region."
        )
        yield Risk(kind="failover", message=message)
    if deployed["has_standby"] and not wanted["has_standby"]:
        yield Risk(kind=None, message="The inventory no longer has a standby region, so replication to it will end.")


def risks(deployed: Deployed, wanted: Zone | None, all_hosts: Sequence[Deployed]) -> list[Risk]:
    found: list[Risk] = []
    if files := deployed["rsyslog_files"]:
        message = (
            f"Holdfast runs rsyslog with its own configuration, so {listed(files)} would no longer apply. "
            "To forward the audit log, set logs_forward_host."
        )
        found.append(Risk(kind="software", message=message))
    if wanted and deployed["edge_ports"]:
        found += _for_clients(deployed, wanted)
    if wanted:
        armed = not switch.latest(text for host in all_hosts for text in host["switches"]).off
        found += _for_failover(deployed, wanted, armed)
    return found


def deployed_values(deployed: Endpoints, wanted: Wanted) -> dict[str, object]:
    """The deployed ports and domain, by variable, where the inventory has others."""
    if not wanted:  # the host is no longer a zone
        return {}
    ports = zip(("edge_cp_port", "edge_ap_port"), deployed["edge_ports"], wanted["edge_ports"], strict=True)
    values: dict[str, object] = {name: port for name, port, edited in ports if port != edited}
    lost = _lost_names(deployed, wanted)
    domains = [name[3:] for name in lost if name.startswith("cp.") and f"ap.{name[3:]}" in lost]
    if len(domains) == 1 and wanted["domain"] and f"DNS:cp.{wanted['domain']}" not in deployed["certificate_names"]:
        values["public_domain"] = domains[0]
    return values


FILTERS = {"service_risks": risks, "deployed_values": deployed_values}
