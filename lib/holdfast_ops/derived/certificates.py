"""A host's certificates, and the roles and endpoints that a rotation must cover."""

import re

from .variables import Certificate, Endpoint, EntryPoint, Variables, enabled

REDIS_UID = 10002
IP_ADDRESS = re.compile(r"[0-9.]+$|.*:")


def pki_certificates(host: Variables) -> list[Certificate]:
    groups = host["group_names"]
    certificates: list[Certificate] = []
    if "zones" in groups:
        certificates += host["zone_certificates"]
    if "operations" in groups:
        certificates += host["operations_certificates"]
    certificates += host["monitor_certificates"]
    if host["witness_here"]:
        certificates.append({"name": "redis_node", "owner": REDIS_UID})
    if enabled(host["backup_wanted"] if "zones" in groups else host["backup_server_wanted"]):
        certificates += host.get("backup_certificates", [])
    return certificates


def zone_certificate_names(host: Variables) -> list[str]:
    names = list(host["host_names"])
    if domain := host["public_domain"]:
        names += [f"DNS:cp.{domain}", f"DNS:ap.{domain}"]
    for name in map(str, host["load_balancer_names"]):
        names.append(f"IP:{name}" if IP_ADDRESS.match(name) else f"DNS:{name}")
    return names


def pki_roles(host: Variables) -> list[EntryPoint]:
    """The roles whose services use certificates, in the order in which a rotation runs them."""
    groups = host["group_names"]
    roles: list[EntryPoint] = []
    if "zones" in groups:
        roles += [{"role": "redis_node"}, {"role": "edge"}]
    if "operations" in groups:
        roles.append({"role": "registry"})
    roles.append({"role": "docker_engine"})
    if "zones" in groups and enabled(host["backup_wanted"]):
        roles.append({"role": "backup"})
    if "operations" in groups and enabled(host["backup_server_wanted"]):
        roles.append({"role": "backup", "tasks_from": "server"})
    if host["witness_here"]:
        roles.append({"role": "witness"})
    return roles + host["monitor_pki_roles"] + host.get("name_server_pki_roles", [])


def monitor_pki_roles(host: Variables) -> list[EntryPoint]:
    roles: list[EntryPoint] = []
    if host["exporters_monitors"]:
        roles.append({"role": "exporters"})
    if host["logs_collector"]:
        roles.append({"role": "logs"})
    roles += host.get("logs_collector_pki_roles", [])
    if host["inventory_hostname"] in host["monitors_there"]:
        roles.append({"role": "monitoring", "tasks_from": "run"})
    return roles


def pki_endpoints(host: Variables) -> list[Endpoint]:
    groups = host["group_names"]
    endpoints: list[Endpoint] = []
    if "zones" in groups:
        endpoints += host["pki_edge_endpoints"] + host["pki_node_endpoints"]
    if "operations" in groups:
        endpoints += host["operations_endpoints"]
        if enabled(host["backup_server_wanted"]):
            endpoints += host["backup_endpoints"]
    return endpoints
