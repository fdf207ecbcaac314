"""The advice that preflight and `holdfast-deploy site` print below the topology, as lists of lines."""

import shlex

from .variables import Variables

PIN = "Set these inventory variables, so that reordering the hosts or renaming the directory changes nothing:"


def shape_unpinned(host: Variables) -> list[str]:
    """Settings that follow from the order of the hosts or from the directory's name, unless the inventory pins them."""
    lines = []
    if "main_region" not in host and len(host["regions"]) > 1 and host["shape_regions_derived"]:
        lines.append(f"  main_region: {host['main_region_assumed']}")
    default_directory = host["folder_state_directory"]
    if "production_state_dir" not in host and host["evidence_directory"].startswith(f"{default_directory}/"):
        lines.append(f"  production_state_dir: {host['kept_directory']}")
    return lines


def shape_advice(host: Variables) -> list[str]:
    lines = []
    if unpinned := host["shape_unpinned"]:
        lines += [PIN, *unpinned]
    if not host["state_in_inventory"] and host["pki_ca_file"] == f"{host['ca_directory']}/ca.pem":
        command = f"holdfast-deploy move-state -i {shlex.quote(host['inventory_dir'])}"
        lines.append(f"The CA is only on this machine. To share it through Git: {command}")
    if not host["shape_notifies"]:
        fix = "Set" if host["monitors_there"] else "Put a host into the group monitors, and set"
        lines.append(f"WARNING: nobody is notified of alerts. {fix} monitoring_receivers. See docs/monitoring.md.")
    if host["shape_ports_differ"]:
        lines.append("WARNING: edge_cp_port or edge_ap_port differs between zones. Set them for all.")
    lines += [f"WARNING: {problem}" for problem in host["shape_copy_problems"]]
    if "given_groups" in host:
        lines.append("given_groups is no longer read. You can remove it from the inventory.")
    return lines
