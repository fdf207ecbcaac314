"""The preconditions of automatic failover."""

from ..topology import get
from .variables import Variables


def witness_clients_follow(host: Variables) -> bool:
    """Whether clients find the new region without an operator.

    That takes a load balancer, or name servers that check the edges' health and survive the loss of either region.
    """
    servers = host["groups"].get("name_servers", [])
    if not (host["public_domain"] and servers):
        return bool(host["load_balancer_names"])
    if get(host["hostvars"][servers[0]], "dns_failover_provider", default="gdnsd") != "gdnsd":
        return False
    regions = [{node["host"] for node in region["nodes"]} for region in host["regions"].values()]
    return not any(hosts.issuperset(servers) for hosts in regions)


def witness_left_out_of(host: Variables) -> list[str]:
    has_entry = {
        "pki_certificates": any(certificate["name"] == "redis_node" for certificate in host["pki_certificates"]),
        "pki_roles": any(entry["role"] == "witness" for entry in host["pki_roles"]),
        "rotation_roles": "witness" in host["rotation_roles"],
    }
    return [name for name, found in has_entry.items() if not found]
