"""Hosts for `holdfast-deploy site`: one local sshd with three addresses, in a private network namespace."""

import os
import pty
import select
import shutil
import subprocess
from pathlib import Path

from tests.support import ROOT
from tests.support.init_arguments import arguments
from tests.support.own_host import PATH, OwnHost
from tests.support.programs import write_program

ZONES = ["a1,192.0.2.11,east,a", "b1,192.0.2.12,east,b", "c1,192.0.2.13,east,c"]
SUDO = Path(__file__).with_name("fake_sudo.sh")


class Servers:
    """Three servers and an inventory, for an operator who has never connected to them."""

    def __init__(self, place: Path, user: str = "root", **answers: str) -> None:
        self.host, self.home, key = OwnHost(place / "own"), place / "home", place / "key"
        self.home.mkdir()
        (self.host.etc / "own").mkdir()
        write_program(self.host.etc / "own/sudo", SUDO.read_text())
        shutil.copy(shutil.which("sshd", path=PATH), self.host.etc / "own")
        self.known, self.inventory = self.home / "keys/known", self.host.place / "mine"
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        self.system("debian", 13)
        path = "-oSetEnv=PATH=/etc/own:/usr/bin:/bin"
        self.server = self.host.serve_ssh(
            "-f/dev/null", path, "-oHostKey=/etc/ssh/ssh_host_ed25519_key", known=key.with_suffix(".pub")
        )
        given = arguments(self.inventory, ZONES, user=user, key=str(key), admins="127.0.0.1", **answers)
        subprocess.run([ROOT / "bin/holdfast-deploy", "init", *given], check=True, capture_output=True)
        self.edit("192.0.2.1", "127.0.0.1")
        more = f"ansible_port: 2222, ansible_ssh_common_args: -o UserKnownHostsFile={self.known}"
        self.edit(f"ansible_user: {user}", f"ansible_user: {user}, {more}")

    def close(self) -> None:
        self.server.terminate()
        self.server.wait()
        self.host.close()

    def system(self, name: str, version: int) -> None:
        """Set the operating system that the servers report."""
        (self.host.etc / "os-release").unlink(missing_ok=True)
        (self.host.etc / "os-release").write_text(
            f"ID={name}\nNAME={name.title()}\nVERSION_ID={version}\nVERSION={version}\n"
        )
        (self.host.etc / "debian_version").write_text(f"{version}.1\n")

    def edit(self, old: str, new: str) -> None:
        text = (self.inventory / "hosts.yml").read_text()
        assert old in text
        (self.inventory / "hosts.yml").write_text(text.replace(old, new))

    def site(self, *arguments: str, typed: dict[str, str] | None = None) -> tuple[int, str]:
        """Run `site` and return (exit code, output). With ``typed``, {prompt: answer}, it runs on a pseudo-terminal."""
        env = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")} | {
            "HOME": str(self.home)
        }
        command = [ROOT / "bin/holdfast-deploy", "site", "-i", "mine", *arguments]
        if typed is None:
            done = self.host.run(*command, env=env, stdin=subprocess.DEVNULL)
            return done.returncode, done.stdout + done.stderr
        terminal, theirs = pty.openpty()
        process = self.host.start(
            "setsid", "--ctty", "--wait", *command, env=env, stdin=theirs, stdout=theirs, stderr=theirs
        )
        os.close(theirs)
        output, waiting = "", dict(typed)
        while True:
            assert select.select([terminal], [], [], 120)[0], (
                f"no output for 120 s, probably at an unexpected prompt: {output}"
            )
            try:
                output += os.read(terminal, 4096).decode()
            except OSError:  # the process has exited
                break
            for prompt in [prompt for prompt in waiting if prompt in output]:
                os.write(terminal, f"{waiting.pop(prompt)}\n".encode())
        os.close(terminal)
        return process.wait(), output.replace("\r\n", "\n")
