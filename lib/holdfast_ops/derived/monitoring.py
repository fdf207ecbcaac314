"""What the monitors watch, and where hosts query them."""

from jinja2.filters import do_int

from ..topology import get
from .variables import Variables, enabled


def exporters_containers(host: Variables) -> list[str]:
    """A zone's containers that serve metrics. Each local node has a replicator, and the first has no suffix."""
    numbers = range(1, do_int(host["app_replicas"]) + 1)
    instances = [f"app_{mode}_{number}" for mode in ("cp", "ap") for number in numbers]
    replicators = ["app_replicate", *(f"app_replicate_{node}" for node in host["app_local_nodes"][1:])]
    agent = ["failover"] if enabled(host["witness_wanted"]) else []
    return instances + replicators + agent


def data_directories(host: Variables) -> list[str]:
    """The data and backup directories of all hosts."""
    groups, hostvars = host["groups"], host["hostvars"]
    zones = [hostvars[name] for name in groups["zones"]]
    servers = [hostvars[name] for name in groups["operations"]]
    return [
        *(zone["redis_node_data_directory"] for zone in zones),
        *(zone["backup_store_directory"] for zone in zones),
        *(get(server, "backup_server_directory", default="/srv/holdfast/restic") for server in servers),
    ]


def prometheus_urls(host: Variables) -> list[str]:
    return [f"https://{monitor['address']}:9090" for monitor in host["exporters_monitors"]]
