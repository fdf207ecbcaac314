"""A sandbox host for role tasks: this machine's programs, with a private network, /etc and /run.

The real machine is not changed. Daemons that apt would start on installation come from `.venv/debian`, where bin/test
unpacks them.
"""

import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

import yaml

from tests.support import ROOT
from tests.support.missing_programs import UNPACKED, require, unavailable
from tests.support.waiting import wait_for

#: Ansible runs inside the sandbox, so it connects locally.
HOST = {
    "ansible_connection": "local",
    "ansible_python_interpreter": "{{ ansible_playbook_python }}",
    "ansible_become": False,
}


PATH = ":".join([*map(str, UNPACKED.glob("*/usr/*bin")), "/usr/local/sbin", os.environ["PATH"], "/usr/sbin", "/sbin"])


class OwnHost:
    """A sandbox with its own network and mount namespaces.

    Its /etc is the directory ``etc``, initially a copy of the real /etc.
    """

    def __init__(self, place: Path) -> None:
        require("unshare", "ip", "ssh-keygen", UNPACKED / "openssh-server")
        self.place, self.etc = place, place / "etc"
        place.mkdir(exist_ok=True)
        subprocess.run(
            ["cp", "--recursive", "--no-dereference", "--preserve=mode", "/etc", self.etc], stderr=subprocess.DEVNULL
        )
        self.inside = ["unshare", "--net", "--mount", *([] if os.geteuid() == 0 else ["--map-root-user"])]
        setup = (
            "mount --make-rprivate / && mount --bind $0 /etc && mount -t tmpfs tmpfs /run && mount -t sysfs sysfs /sys"
        )
        setup += " && ip link set lo up && echo made && exec sleep infinity"
        self.holder = subprocess.Popen([*self.inside, "sh", "-c", setup, self.etc], stdout=subprocess.PIPE, text=True)
        if not self.holder.stdout or self.holder.stdout.readline() != "made\n":
            unavailable("unshare cannot create namespaces for this user")
        self._prepare_sshd()

    def close(self) -> None:
        self.holder.kill()
        self.holder.wait()

    def _prepare_sshd(self) -> None:
        """Create the sshd user, host key and directories, as installing openssh-server would.

        Also create the login user `backup`.
        """
        users = [
            line for line in (self.etc / "passwd").read_text().splitlines() if not line.startswith(("sshd:", "backup:"))
        ]
        users += ["sshd:x:65533:65534::/run/sshd:/usr/sbin/nologin", "backup:x:34:34:backup:/run:/bin/sh", ""]
        (self.etc / "passwd").write_text("\n".join(users))
        (self.etc / "ssh/sshd_config.d").mkdir(parents=True, exist_ok=True)
        key = self.etc / "ssh/ssh_host_ed25519_key"
        key.unlink(missing_ok=True)
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        assert self.run("mkdir", "/run/sshd").returncode == 0
        helpers = UNPACKED / "openssh-server/usr/lib/openssh"
        if (helpers / "sshd-session").exists():  # since OpenSSH 9.8
            assert self.run("mount", "--bind", helpers, "/usr/lib/openssh").returncode == 0

    def start(self, *command: str | Path, **options: Any) -> subprocess.Popen[str]:
        """Start a command in the sandbox."""
        user = [] if os.geteuid() == 0 else ["--user", "--preserve-credentials"]
        enter = ["nsenter", f"--target={self.holder.pid}", "--net", "--mount", *user, f"--wd={self.place}"]
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True, "env": os.environ | {"PATH": PATH}}
        return subprocess.Popen([*enter, *command], **pipes | options)

    def run(self, *command: str | Path, **options: Any) -> subprocess.CompletedProcess[str]:
        """Run a command in the sandbox and wait for it. ``input`` goes to its stdin."""
        given = options.pop("input", None)
        process = self.start(*command, **({"stdin": subprocess.PIPE} if given else {}) | options)
        stdout, stderr = process.communicate(given)
        return subprocess.CompletedProcess(process.args, process.returncode, stdout, stderr)

    def serve_ssh(self, *arguments: str | Path, known: Path) -> subprocess.Popen[str]:
        """Start sshd on port 2222 and wait until it listens.

        The user `backup` can log in with the public key in ``known``.
        """
        # copy the key to where the user `backup` can read it
        assert self.run("cp", known, "/run/known").returncode == 0
        options = ["-oPort=2222", "-oPidFile=none", "-oStrictModes=no", "-oAuthorizedKeysFile=/run/known"]
        server = self.start(str(shutil.which("sshd", path=PATH)), "-D", "-e", *arguments, *options)
        listeners = ["ss", "-Hltn", "sport = :2222"]
        wait_for("sshd listens or exits", lambda: server.poll() is not None or self.run(*listeners).stdout)
        assert server.poll() is None, server.communicate()
        return server

    def play(
        self, role: str, entry: str, *arguments: str, roles: Path = ROOT / "roles", **given: Any
    ) -> subprocess.CompletedProcess[str]:
        """Run one task file of a role. Handlers are skipped, because the sandbox has no systemd."""
        tasks = [
            {"ansible.builtin.import_role": {"name": role, "tasks_from": entry, "rolespec_validate": False}},
            {"ansible.builtin.meta": "end_play"},
        ]
        (self.place / "play.yml").write_text(
            yaml.safe_dump([{"hosts": "all", "gather_facts": False, "vars": given, "tasks": tasks}])
        )
        (self.place / "hosts.json").write_text(json.dumps({"all": {"hosts": {"own": HOST}}}))
        env = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
        env |= {"ANSIBLE_ROLES_PATH": str(roles), "ANSIBLE_NOCOLOR": "1", "PATH": PATH}
        return self.run(ROOT / ".venv/bin/ansible-playbook", "-i", "hosts.json", "play.yml", *arguments, env=env)
