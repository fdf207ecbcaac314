"""What maintenance must update or preserve on a host."""

from ..rollout.versions import is_rolled_back
from .variables import Variables, enabled

ROLLBACK_TARGETS = 3


def rotation_roles(host: Variables) -> list[str]:
    """The roles that install secrets, in the order in which a rotation runs them."""
    groups = host["group_names"]
    roles = []
    if "zones" in groups:
        roles += ["redis_node", "app"]
    if "operations" in groups:
        roles.append("registry")
    roles.append("docker_engine")
    if host["witness_here"]:
        roles.append("witness")
    return roles


def upkeep_only_here(host: Variables) -> list[str]:
    """The data that replacing this host would lose."""
    data = []
    if "operations" in host["group_names"] and enabled(host["backup_server_wanted"]):
        data.append("the backups of all hosts (/srv/holdfast/restic)")
    if host["inventory_hostname"] in host["monitors_there"]:
        directories = "/var/lib/prometheus, /var/log/holdfast/hosts"
        data.append(f"the metrics and the collected audit logs of its monitor ({directories})")
    return data


def leftovers_images(host: Variables) -> list[str]:
    """The current images, and those of the latest versions that were not rolled back."""
    current = [image for name, image in host["images_locked"].items() if name != "sources"]
    targets = [version for version in host["versions_known"] if not is_rolled_back(version)][:ROLLBACK_TARGETS]
    return current + [image for version in targets for image in version["images"].values()]


def inspected_units(host: Variables) -> list[str]:
    """The units that serving, durability, isolation and the next boot depend on."""
    groups = host["group_names"]
    units = ["docker.service", "holdfast-firewall.service", "holdfast-boot.service", "holdfast-drain.service"]
    units.append("holdfast-certificates-renew.timer")
    if host["inventory_hostname"] in host["certificate_distributors"]:
        units.append("holdfast-certificates-serve.service")
    if enabled(host["baseline_keeps_time"]):
        units.append("chrony.service")
    if "zones" in groups and enabled(host["backup_wanted"]):
        units += [f"holdfast-backup@{node}.timer" for node in host["app_local_nodes"]]
    if "operations" in groups:
        units.append("docker-registry.service")
    if "operations" in groups and enabled(host["backup_server_wanted"]):
        units.append("restic-rest-server.service")
    if "name_servers" in groups and host.get("dns_failover_provider", "gdnsd") == "gdnsd":
        units += ["holdfast-dns-watch.service", "gdnsd.service"]
    if host["exporters_monitors"]:
        units.append("holdfast-inspect.timer")
    return units
