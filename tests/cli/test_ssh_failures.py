"""`site` gets in whenever ssh does, and otherwise gives the real reason: against a real sshd, with the printed fixes run."""

import os
import shutil
import subprocess
from dataclasses import replace

import pytest
from holdfast_cli.deploy import ssh
from programs import write_program
from ssh_hosts import Servers

ADDRESS = "127.0.0.11"


@pytest.fixture(scope="module")
def servers(tmp_path_factory):
    found = Servers(tmp_path_factory.mktemp("servers"))
    yield found
    found.close()


@pytest.fixture
def way(servers, tmp_path, monkeypatch):
    """To a1, with a copy of the authorized key, an empty agent and an empty configuration. ssh runs in the servers' network."""
    enter = f"nsenter --target={servers.host.holder.pid} --net"
    write_program(tmp_path / "ssh", f'#!/bin/sh\nexec {enter} {shutil.which("ssh")} "$@"\n')
    (tmp_path / "config").touch()
    for name in ("key", "key.pub"):
        shutil.copy(servers.home.parent / name, tmp_path)
    (tmp_path / "known").write_text(f"[{ADDRESS}]:2222 {(servers.host.etc / 'ssh/ssh_host_ed25519_key.pub').read_text()}")
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setenv("SSH_AUTH_SOCK", str(tmp_path / "agent"))
    with subprocess.Popen(["ssh-agent", "-D", "-a", tmp_path / "agent"], stdout=subprocess.PIPE) as agent:
        agent.stdout.readline()
        arguments = f"-F {tmp_path}/config -o GlobalKnownHostsFile={tmp_path}/known"
        yield ssh.Way("a1", ADDRESS, 2222, "root", str(tmp_path / "key"), arguments, over_ssh=True, by_sudo=True, checks_key=True)
        agent.terminate()


def look(way):
    [seen] = ssh.look([way])
    return seen


def run(command, **variables):
    subprocess.run(command, shell=True, check=True, capture_output=True, stdin=subprocess.DEVNULL, env=os.environ | variables)


def test_a_key_that_others_can_read(way):
    os.chmod(way.key, 0o644)
    run(look(way).cure)
    assert look(way).wrong == ""


def test_a_key_with_a_passphrase(way, tmp_path):
    run(f"ssh-keygen -p -a 1 -N 'some words' -f {way.key}")
    write_program(tmp_path / "type", "#!/bin/sh\necho some words\n")
    run(look(way).cure, SSH_ASKPASS=str(tmp_path / "type"), SSH_ASKPASS_REQUIRE="force")
    assert look(way).wrong == ""


@pytest.mark.parametrize("named", ["", "key.pub", "none"])
def test_a_key_in_the_agent_is_enough(way, tmp_path, named):
    """Whatever key file the inventory names."""
    hidden = (tmp_path / "key").rename(tmp_path / "hidden")
    (tmp_path / "config").write_text("IdentityFile none\n")
    way = replace(way, key=named and str(tmp_path / named))
    assert "ssh-add" in look(way).cure
    run(f"ssh-add {hidden}")
    assert look(way).wrong == ""


def test_a_key_that_the_host_does_not_know(way):
    run(f"rm {way.key}*; ssh-keygen -t ed25519 -N '' -f {way.key}")
    assert f"ssh-copy-id -i {way.key} -p 2222 root@{ADDRESS}" in look(way).cure


def test_an_agent_with_too_many_keys(way, tmp_path):
    run(f"cd {tmp_path}; for n in 1 2 3 4 5 6 7; do ssh-keygen -t ed25519 -N '' -f other$n; ssh-add other$n; done")
    assert "-o IdentitiesOnly=yes" in look(way).cure
    assert look(replace(way, arguments=f"{way.arguments} -o IdentitiesOnly=yes")).wrong == ""


def test_a_block_for_the_name_alone(way, tmp_path):
    (tmp_path / "config").write_text(f"Host a1\n  HostName {ADDRESS}\n  Port 2222\n")
    seen = look(replace(way, port=0))
    assert "port" in seen.wrong
    (tmp_path / "config").write_text((tmp_path / "config").read_text().replace("Host a1", seen.cure.rpartition(": ")[2]))
    assert look(replace(way, port=0)).wrong == ""


def test_host_keys_that_are_discarded(way, tmp_path):
    (tmp_path / "known").write_text("")
    (tmp_path / "config").write_text("StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\n")
    seen = look(way)
    assert "UserKnownHostsFile" in seen.wrong and "--accept-host-keys" not in seen.cure
    assert look(replace(way, checks_key=False)).wrong == ""


@pytest.mark.parametrize(
    ("config", "reason"),
    [("UseKeychain yes", "usekeychain"), ("ProxyJump 127.0.0.12:2223", "127.0.0.12 port 2223"), ("RemoteCommand tmux", "remote command")],
)
def test_any_other_failure_is_given_in_the_words_of_ssh(way, tmp_path, config, reason):
    (tmp_path / "config").write_text(f"Host {ADDRESS}\n  {config}\n")
    seen = look(way)
    assert reason in seen.wrong and seen.cure.endswith(f"-v {ADDRESS} true"), seen
