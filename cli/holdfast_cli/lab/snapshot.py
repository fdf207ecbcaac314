"""Snapshots of a newly deployed lab, which restore in a fraction of a deployment's time.

A snapshot has three parts: an image of each stopped host, an archive of each host's /var/lib/docker (a volume, which
`docker commit` omits), and a copy of the lab's inventory, keys and secrets.
"""

import hashlib
import os
import shutil
import time
from concurrent.futures import ThreadPoolExecutor

from holdfast_ops import paths
from holdfast_ops.lab import inventory

from ..progress import Report
from . import hosts

#: Everything that determines the result of a deployment, as glob patterns.
SOURCES = (
    *(
        "ansible.cfg",
        "requirements.txt",
        "app/*",
        "app/src/**/*",
        "inventories/lab/**/*",
        "playbooks/**/*",
        "plugins/**/*",
        "roles/**/*",
    ),
    *("cli/holdfast_cli/*", "cli/holdfast_cli/deploy/*", "lib/**/*"),
)
#: Snapshots expire, because a lab restored from an older one would start with alerts about overdue daily jobs.
MAX_AGE_SECONDS = 20 * 3600
#: Entries of the state directory that snapshots omit, because they describe this machine and not the deployment.
MACHINE_STATE = (paths.LOGS.name, paths.SNAPSHOTS.name, "lock", "dockerd.log", "dockerd.pid", "vm.overcommit_memory")


def source_digest(host_image: str) -> str:
    digest = hashlib.sha256(f"{host_image} {paths.OWNER} {inventory.address_prefix()}".encode())
    for file in sorted(file for pattern in SOURCES for file in paths.ROOT.glob(pattern)):
        if file.is_file() and file.suffix not in (".pyc", ".md"):
            digest.update(os.fsencode(file) + hashlib.sha256(file.read_bytes()).digest())
    return digest.hexdigest()


class Snapshot:
    """The snapshot called `name`, which is usable if it was taken from sources with this `digest`."""

    def __init__(self, name: str, digest: str) -> None:
        self.directory, self.digest = paths.SNAPSHOTS / name, digest
        self.stamp = self.directory / "digest"  # written last, so that an interrupted snapshot is never used
        self.repository = f"holdfast-lab-snapshot-{hashlib.sha256(os.fsencode(self.directory)).hexdigest()[:12]}"

    def image(self, host: str) -> str:
        return f"{self.repository}:{host}"

    def usable(self) -> bool:
        return (
            self.stamp.exists()
            and self.stamp.read_text() == self.digest
            and time.time() - self.stamp.stat().st_mtime < MAX_AGE_SECONDS
            and hosts.docker("image", "inspect", *map(self.image, inventory.HOSTS)).returncode == 0
        )

    def save(self, report: Report) -> None:
        """Replace the snapshot. Leaves the hosts stopped."""

        def save_host(host: str) -> None:
            report.command(["docker", "commit", host, self.image(host)], cause=f"the host {host} could not be saved")
            self._tar(report, host, "--create", ".")

        self.stamp.unlink(missing_ok=True)
        shutil.rmtree(self.directory, ignore_errors=True)
        hosts.docker("image", "rm", *map(self.image, inventory.HOSTS))
        self.directory.mkdir(mode=0o700, parents=True)
        report.command(["docker", "stop", "-t", "120", *inventory.HOSTS])
        with ThreadPoolExecutor() as pool:
            list(pool.map(save_host, inventory.HOSTS))
        shutil.copytree(
            paths.STATE, self.directory / "state", symlinks=True, ignore=shutil.ignore_patterns(*MACHINE_STATE)
        )
        self.stamp.write_text(self.digest)

    def restore(self, report: Report) -> hosts.Lab:
        """Recreate the lab's state and hosts from the snapshot, without starting the hosts.

        Any existing lab must be removed first.
        """

        def restore_host(host: hosts.Host) -> None:
            hosts.create_host(report, host, self.image(host.name))
            self._tar(report, host.name, "--extract")

        shutil.copytree(self.directory / "state", paths.STATE, symlinks=True, dirs_exist_ok=True)
        lab = hosts.read_inventory()
        hosts.make_network(report, lab)
        with ThreadPoolExecutor() as pool:
            list(pool.map(restore_host, lab.hosts))
        return lab

    def _tar(self, report: Report, host: str, *arguments: str) -> None:
        """Run tar on the host's /var/lib/docker, in a container that mounts that volume.

        The container needs SYS_ADMIN for the trusted.* attributes of overlay layers.
        """
        report.command(
            ["docker", "run", "--rm", "--network=none", "--cap-add=SYS_ADMIN", "--security-opt=label=disable",
             f"--volumes-from={host}",
             f"--volume={self.directory}:/snapshot", "--entrypoint=tar", self.image(host),
             "--numeric-owner", "--xattrs", "--xattrs-include=*", f"--file=/snapshot/{host}.tar",
             "-C", "/var/lib/docker", *arguments],
            cause=f"the images and containers of {host} could not be copied",
            fix=f"check the free disk space, remove {paths.shown(self.directory)}, then run the same command again",
        )  # fmt: skip
