"""Creates and destroys the container of a role's Molecule scenario: `python -m holdfast_cli.dev.role_host
create|destroy`.

It has a lab host's image and options, but its own name, label and network. Its keys and inventory are in Molecule's
ephemeral directory.
"""

import hashlib
import json
import os
import shutil
import sys
from pathlib import Path

from holdfast_ops import paths
from holdfast_ops.lab import inventory

from ..lab import hosts, machine
from ..progress import Report, answered

LABEL = "io.holdfast.molecule"
#: Installs the public key from standard input, waits for the boot, and prints the host key.
FIRST_BOOT = f"""
install -m 0600 -o {inventory.USER} /dev/stdin ~{inventory.USER}/.ssh/authorized_keys
until systemctl is-active --quiet multi-user.target; do sleep 0.5; done
cat /etc/ssh/ssh_host_ed25519_key.pub
"""


class RoleHost:
    def __init__(self, scenario: str, ephemeral: Path) -> None:
        self.name = f"molecule-{scenario}-{hashlib.sha256(bytes(ephemeral)).hexdigest()[:6]}"
        self.state = ephemeral / "host"
        self.inventory_file = ephemeral / "inventory/instance.json"
        self.molecule_state = ephemeral / "state.yml"
        self.report = Report("host", 1, ephemeral)

    def create(self) -> int:
        run = self.report.command
        paths.STATE.mkdir(exist_ok=True)  # the base image is built there
        machine.engine(self.report)
        machine.base_image(self.report)
        image, _ = machine.host_image(self.report)
        self.destroy()  # the remains of an interrupted run
        self.state.mkdir(mode=0o700)
        key, known_hosts = self.state / "id_ed25519", self.state / "known_hosts"
        run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(key)])
        run(["docker", "network", "create", "--label", LABEL, self.name])
        names = ["--name", self.name, "--hostname", "instance", "--network", self.name, "--label", LABEL]
        run(["docker", "run", "--detach", *names, *hosts.systemd_options(), image])
        host_key = run(
            ["docker", "exec", "--interactive", self.name, "timeout", str(hosts.BOOT_SECONDS), "sh", "-ec", FIRST_BOOT],
            input=key.with_suffix(".pub").read_text(),
            cause=f"the container {self.name} did not boot",
            fix=f"run the scenario with --destroy=never and read docker logs {self.name}",
        )
        network = json.loads(run(["docker", "container", "inspect", self.name]))[0]["NetworkSettings"]["Networks"][
            self.name
        ]
        known_hosts.write_text(f"{network['IPAddress']} {host_key}")
        variables = {
            "ansible_host": network["IPAddress"],
            "ansible_user": inventory.USER,
            "ansible_ssh_private_key_file": str(key),
            "ansible_ssh_common_args": f"-o UserKnownHostsFile={known_hosts} -o IdentitiesOnly=yes",
            "instance_container": self.name,
            "instance_gateway": network["Gateway"],
            "instance_state_directory": str(self.state),
            "instance_base_image": machine.BASE_IMAGE,
        }
        self.inventory_file.write_text(json.dumps({"all": {"hosts": {"instance": variables}}}, indent=2))
        return 0

    def destroy(self) -> int:
        if machine.docker_is_running():
            if hosts.inspect(self.name):
                self.report.command(["docker", "rm", "--force", "--volumes", self.name])
            if hosts.docker("network", "inspect", self.name).returncode == 0:
                self.report.command(["docker", "network", "rm", self.name])
        if self.state.exists():
            shutil.rmtree(self.state)
            self.inventory_file.unlink(missing_ok=True)
            # after `cleanup`, Molecule would otherwise skip the next `create`
            self.molecule_state.unlink(missing_ok=True)
        return 0


if __name__ == "__main__":
    host = RoleHost(os.environ["MOLECULE_SCENARIO_NAME"], Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"]))
    sys.exit(answered({"create": host.create, "destroy": host.destroy}[sys.argv[1]]))
