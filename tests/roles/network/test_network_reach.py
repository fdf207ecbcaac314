"""The SSH reachability check of the runbooks, including hosts behind a jump host and hosts that throttle this
machine.
"""

import json
import socket
import subprocess
import sys
import threading
from pathlib import Path

import pytest

from tests.support.own_host import OwnHost
from tests.support.role_modules import load

MODULE = load("network", "network_reach")
PROBE = Path(__file__).with_name("probe_ports.py")


@pytest.mark.parametrize("banner", [b"SSH-2.0-x\r\n", b"Not allowed at this time\r\n", b"Exceeded MaxStartups\r\n"])
def test_any_banner_means_that_the_host_is_up(banner):
    """OpenSSH penalizes addresses with failed logins, and sends them a notice instead of its version."""
    with socket.create_server(("127.0.0.1", 0)) as server:

        def greet():
            with server.accept()[0] as link:
                link.sendall(banner)

        threading.Thread(target=greet, daemon=True).start()
        assert MODULE.answers("127.0.0.1", server.getsockname()[1], seconds=60)


def test_a_host_without_a_banner_is_unreachable():
    with socket.create_server(("127.0.0.1", 0)) as server:
        assert not MODULE.answers("127.0.0.1", server.getsockname()[1], seconds=0.2)


def test_a_probe_through_a_jump_host_reports_the_targets_reachability(tmp_path):
    """The jump host's banner must not count as the target's."""
    host, key, configuration = OwnHost(tmp_path), tmp_path / "key", tmp_path / "ssh.cfg"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    jump = "Host jump\n  HostName 127.0.0.1\n  Port 2222\n  User backup\n"
    anybody = f"Host *\n  IdentityFile {key}\n  StrictHostKeyChecking no\n  UserKnownHostsFile /dev/null\n"
    configuration.write_text(jump + anybody)
    server = host.serve_ssh("-f", "/dev/null", "-oHostKey=/etc/ssh/ssh_host_ed25519_key", known=key.with_suffix(".pub"))
    try:
        for arguments in (
            ["-F", configuration, "-J", "jump"],
            ["-F", configuration, f"-oProxyCommand=ssh -F {configuration} -W %h:%p jump"],
        ):
            done = host.run(sys.executable, PROBE, *arguments)
            assert done.returncode == 0 and json.loads(done.stdout) == [True, False, False], done
        direct = host.run(sys.executable, PROBE, "-F", configuration)
        assert json.loads(direct.stdout) == [True, False, False], direct
    finally:
        server.terminate()
        server.wait()
        host.close()
