"""Role baseline: SSH logins, kernel parameters, security updates and the journal."""

import shlex
import subprocess

import pytest

from tests.support.programs import succeeded


@pytest.fixture
def ssh(instance, address):
    def login(user, *options, key=instance["ansible_ssh_private_key_file"]):
        command = [
            "ssh",
            "-F",
            "none",
            *shlex.split(instance["ansible_ssh_common_args"]),
            "-o",
            "BatchMode=yes",
            "-i",
            key,
            *options,
        ]
        return subprocess.run(
            [*command, f"{user}@{address}", "sudo id -un"], capture_output=True, text=True, timeout=60
        )

    return login


def test_ssh_accepts_only_keys(ssh):
    assert succeeded(ssh("admin")).stdout == "root\n"
    assert "Permission denied (publickey)." in ssh("admin", "-o", "PubkeyAuthentication=no").stderr


def test_root_cannot_log_in_even_with_an_authorized_key(host, ssh):
    host.check_output("cmp ~root/.ssh/authorized_keys ~admin/.ssh/authorized_keys")
    assert "Permission denied" in ssh("root").stderr
    assert host.check_output("passwd --status root").split()[1] == "L"


def test_failed_logins_do_not_block_the_admin_network(ssh, tmp_path):
    """By default, OpenSSH blocks an address after failed logins, which would also lock out runbooks run from that
    address.
    """
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / "wrong"], check=True)
    for _ in range(7):
        assert "Permission denied" in ssh("admin", key=tmp_path / "wrong").stderr
    succeeded(ssh("admin"))


def test_kernel_parameters_are_in_effect(host):
    assert host.sysctl("net.ipv4.ip_nonlocal_bind") == 1
    assert host.sysctl("net.ipv4.conf.eth0.accept_redirects") == host.sysctl("net.ipv4.conf.eth0.send_redirects") == 0


def test_security_updates_are_automatic(host):
    assert host.package("unattended-upgrades").is_installed
    assert 'APT::Periodic::Unattended-Upgrade "1";' in host.check_output("apt-config dump")
    assert all(host.service(timer).is_enabled for timer in ("apt-daily.timer", "apt-daily-upgrade.timer"))


def test_journal_is_persistent_and_bounded(host):
    assert host.file("/var/log/journal").is_directory
    assert "SystemMaxUse=1073741824" in host.check_output("systemd-analyze cat-config systemd/journald.conf")
