"""Waiting for restarted nodes to vote again (docs/storage-faults.md)."""

import functools

from testinfra.host import Host

from tests.support.lab.access import Lab
from tests.support.lab.backed_up import nodes
from tests.support.waiting import wait_on_lab


def _is_verified(host: Host, node: str) -> bool:
    redis_cli = f"docker exec {node} redis-cli --raw"
    verified = host.run(f"{redis_cli} hget holdfast:guard verified").stdout.strip()
    return f"run_id:{verified}" in host.run(f"{redis_cli} info server").stdout.split()


def wait_until_verified(lab: Lab) -> None:
    """Wait until CP counts the active region's nodes. A zone is ready, and its node a member, seconds earlier."""
    for name in lab.serving:
        host = lab.host(name)
        for node in wait_on_lab(f"{name} runs a node", functools.partial(nodes, host)):
            wait_on_lab(f"{node} is verified", functools.partial(_is_verified, host, node))
