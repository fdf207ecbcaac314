"""The ports that a host opens, in the order of its firewall rules."""

from jinja2.filters import do_int

from .variables import Opening, Variables, enabled


def service_openings(host: Variables) -> list[Opening]:
    groups = host["group_names"]
    openings: list[Opening] = []
    if "zones" in groups:
        openings += host["zone_openings"]
    if "operations" in groups:
        openings += host["registry_openings"]
    if "zones" in groups and host["load_balancer_networks"]:
        openings += host["load_balancer_openings"]
    openings += host["monitor_openings"]
    openings += host.get("monitoring_openings", [])
    openings += host.get("name_server_openings", [])
    if "operations" in groups and enabled(host["backup_server_wanted"]):
        openings += host["backup_openings"]
    return openings


def firewall_builtin_openings(host: Variables) -> list[Opening]:
    openings: list[Opening] = []
    if host["witness_here"]:
        openings.append({"name": "witness", "ports": [do_int(host["witness_port"])], "from": host["node_addresses"]})
    if host["inventory_hostname"] in host["certificate_distributors"]:
        openings.append({"name": "certificates", "ports": [do_int(host["pki_port"])], "from": host["host_addresses"]})
    return openings


def monitor_openings(host: Variables) -> list[Opening]:
    """Lets the monitors scrape this host."""
    if not (monitors := host["exporters_monitors"]):
        return []
    ports = [do_int(host["exporters_host_port"]), do_int(host["exporters_containers_port"])]
    return [{"name": "exporters", "ports": ports, "from": [monitor["address"] for monitor in monitors]}]
