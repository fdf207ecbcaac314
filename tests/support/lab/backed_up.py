"""Takes backups on the lab's hosts, without waiting for their timers."""

import datetime
import time
from collections.abc import Iterable

from tests.support.lab.clients import wait_until_ready

ACCESS = "/etc/holdfast/backup/restic"


def nodes(host) -> list[str]:
    return host.check_output("docker ps --format '{{.Names}}' --filter name=^db_g").split()


def with_nodes(lab) -> list[str]:
    """The names of the hosts that run Redis nodes, in both regions."""
    return [name for name, host in lab.hosts.items() if host["zone"]]


def back_up(lab, hosts: Iterable[str]) -> None:
    for name in hosts:
        for node in nodes(lab.host(name)):
            lab.host(name).check_output(f"systemctl start holdfast-backup@{node}")


def take_restore_point(lab, hosts: Iterable[str]) -> str:
    """Back up `hosts`, and return a timestamp that falls between these backups and the next write."""
    back_up(lab, hosts)
    time.sleep(1)  # restore points have one-second resolution
    restore_point = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    time.sleep(1)
    return restore_point


def write_and_back_up(lab) -> None:
    wait_until_ready(lab)
    client = lab.client()
    for number in range(50):
        client.post(f"{lab.edges[0]['cp']}/write/backed-up-{number}", data=str(number), timeout=5).raise_for_status()
        client.post(f"{lab.edges[0]['ap']}/write/backed-up-{number}", data=str(number), timeout=5).raise_for_status()
    back_up(lab, with_nodes(lab))
