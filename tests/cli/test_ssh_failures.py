"""`site` connects whenever ssh can, and otherwise reports the real cause.

Uses a real sshd, and runs the suggested fixes.
"""

import os
import shutil
import subprocess
from dataclasses import replace

import pytest
from holdfast_cli.deploy import ssh

from tests.support.programs import write_program
from tests.support.ssh_hosts import Servers

ADDRESS = "127.0.0.11"


@pytest.fixture(scope="module")
def servers(tmp_path_factory):
    found = Servers(tmp_path_factory.mktemp("servers"))
    yield found
    found.close()


@pytest.fixture
def connection(servers, tmp_path, monkeypatch):
    """Connection settings for a1, with the authorized key, an empty agent and an empty config.

    ssh runs in the servers' namespace.
    """
    enter = f"nsenter --target={servers.host.holder.pid} --net"
    write_program(tmp_path / "ssh", f'#!/bin/sh\nexec {enter} {shutil.which("ssh")} "$@"\n')
    (tmp_path / "config").touch()
    for name in ("key", "key.pub"):
        shutil.copy(servers.home.parent / name, tmp_path)
    (tmp_path / "known").write_text(
        f"[{ADDRESS}]:2222 {(servers.host.etc / 'ssh/ssh_host_ed25519_key.pub').read_text()}"
    )
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setenv("SSH_AUTH_SOCK", str(tmp_path / "agent"))
    with subprocess.Popen(["ssh-agent", "-D", "-a", tmp_path / "agent"], stdout=subprocess.PIPE) as agent:
        agent.stdout.readline()
        arguments = f"-F {tmp_path}/config -o GlobalKnownHostsFile={tmp_path}/known"
        yield ssh.Way(
            "a1", ADDRESS, 2222, "root", str(tmp_path / "key"), arguments, over_ssh=True, by_sudo=True, checks_key=True
        )
        agent.terminate()


def probe(connection):
    [result] = ssh.look([connection])
    return result


def run(command, **variables):
    subprocess.run(
        command, shell=True, check=True, capture_output=True, stdin=subprocess.DEVNULL, env=os.environ | variables
    )


def test_the_fix_for_a_world_readable_key_works(connection):
    os.chmod(connection.key, 0o644)
    run(probe(connection).fix)
    assert probe(connection).wrong == ""


def test_the_fix_for_a_passphrase_protected_key_works(connection, tmp_path):
    run(f"ssh-keygen -p -a 1 -N 'some words' -f {connection.key}")
    write_program(tmp_path / "type", "#!/bin/sh\necho some words\n")
    run(probe(connection).fix, SSH_ASKPASS=str(tmp_path / "type"), SSH_ASKPASS_REQUIRE="force")
    assert probe(connection).wrong == ""


@pytest.mark.parametrize("named", ["", "key.pub", "none"])
def test_a_key_in_the_agent_is_enough(connection, tmp_path, named):
    """The agent's key works regardless of which key file the inventory names."""
    hidden = (tmp_path / "key").rename(tmp_path / "hidden")
    (tmp_path / "config").write_text("IdentityFile none\n")
    connection = replace(connection, key=named and str(tmp_path / named))
    assert "ssh-add" in probe(connection).fix
    run(f"ssh-add {hidden}")
    assert probe(connection).wrong == ""


def test_an_unauthorized_key_suggests_ssh_copy_id(connection):
    run(f"rm {connection.key}*; ssh-keygen -t ed25519 -N '' -f {connection.key}")
    assert f"ssh-copy-id -i {connection.key} -p 2222 root@{ADDRESS}" in probe(connection).fix


def test_an_agent_with_too_many_keys_suggests_identities_only(connection, tmp_path):
    run(f"cd {tmp_path}; for n in 1 2 3 4 5 6 7; do ssh-keygen -t ed25519 -N '' -f other$n; ssh-add other$n; done")
    assert "-o IdentitiesOnly=yes" in probe(connection).fix
    assert probe(replace(connection, arguments=f"{connection.arguments} -o IdentitiesOnly=yes")).wrong == ""


def test_the_fix_for_a_host_block_that_does_not_match_the_address_works(connection, tmp_path):
    (tmp_path / "config").write_text(f"Host a1\n  HostName {ADDRESS}\n  Port 2222\n")
    result = probe(replace(connection, port=0))
    assert "port" in result.wrong
    (tmp_path / "config").write_text(
        (tmp_path / "config").read_text().replace("Host a1", result.fix.rpartition(": ")[2])
    )
    assert probe(replace(connection, port=0)).wrong == ""


def test_a_config_that_discards_host_keys_is_reported(connection, tmp_path):
    (tmp_path / "known").write_text("")
    (tmp_path / "config").write_text("StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\n")
    result = probe(connection)
    assert "UserKnownHostsFile" in result.wrong and "--accept-host-keys" not in result.fix
    assert probe(replace(connection, checks_key=False)).wrong == ""


@pytest.mark.parametrize(
    ("config", "reason"),
    [
        ("UseKeychain yes", "usekeychain"),
        ("ProxyJump 127.0.0.12:2223", "127.0.0.12 port 2223"),
        ("RemoteCommand tmux", "remote command"),
    ],
)
def test_other_failures_show_the_ssh_error(connection, tmp_path, config, reason):
    (tmp_path / "config").write_text(f"Host {ADDRESS}\n  {config}\n")
    result = probe(connection)
    assert reason in result.wrong and result.fix.endswith(f"-v {ADDRESS} true"), result
