"""Runs playbooks/site.yml on the lab."""

import json

from .. import paths
from ..paths import LAB
from ..playbook import COLLECTIONS, play, playbook_environment
from ..progress import Report, Step
from .hosts import Lab


def batches(lab: Lab) -> list[int]:
    """How many zones to work on at a time, in the inventory's order: neighbours of different regions, never two zones of one."""
    sizes: list[int] = []
    regions: set[str] = set()
    for host in lab.hosts:
        if not host.serves:
            continue
        if not sizes or host.region in regions:
            sizes.append(0)
            regions = set()
        sizes[-1] += 1
        regions.add(host.region)
    return sizes


def converge(report: Report, step: Step, lab: Lab, first_time: bool) -> str:
    """Run site.yml; on hosts that serve nothing yet all zones at once, else one of a region after the other. Returns a note."""
    at_once = json.dumps({"rollout_hosts_at_once": "100%" if first_time else batches(lab)})
    arguments = ["playbooks/site.yml", "-i", "inventories/lab", "-e", at_once]
    return play(report, step, arguments, LAB, cwd=paths.ROOT, env=playbook_environment() | COLLECTIONS)
