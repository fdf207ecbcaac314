"""Runs playbooks/site.yml on the lab."""

import json

from holdfast_ops import paths
from holdfast_ops.paths import LAB

from ..playbook import COLLECTIONS, play, playbook_environment
from ..progress import Report, Step
from .hosts import Lab


def batches(lab: Lab) -> list[int]:
    """Batch sizes for Ansible's `serial`, in inventory order. No batch contains two zones of the same region."""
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
    """Run site.yml: on all zones at once the first time, later on one zone per region at a time.

    Returns a note for the progress line.
    """
    at_once = json.dumps({"rollout_hosts_at_once": "100%" if first_time else batches(lab)})
    arguments = ["playbooks/site.yml", "-i", "inventories/lab", "-e", at_once]
    return play(report, step, arguments, LAB, cwd=paths.ROOT, env=playbook_environment() | COLLECTIONS)
