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
