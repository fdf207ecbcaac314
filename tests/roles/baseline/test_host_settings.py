"""Role baseline's settings, tested in a sandbox with a private network and /etc."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
from holdfast.region.lease import LEASE_SEC, WAIT_SEC

from tests.support import ROOT
from tests.support.own_host import PATH, OwnHost
from tests.support.programs import succeeded
from tests.support.role_modules import load
from tests.support.waiting import wait_for

BIND = (
    "import socket, sys; socket.create_server((sys.argv[1], 5001), "
    "family=socket.AF_INET6 if ':' in sys.argv[1] else socket.AF_INET)"
)


@pytest.fixture
def host(tmp_path):
    host = OwnHost(tmp_path)
    yield host
    host.close()


def test_sysctl_allows_nonlocal_bind_and_disables_icmp_redirects(host):
    """At boot Docker binds nodes and edges to the host's address, and does not retry if the address is not up yet."""
    settings = yaml.safe_load((ROOT / "roles/baseline/defaults/main.yml").read_text())["baseline_sysctl"]
    # Only network settings are namespaced. Any other would change this machine.
    settings = {name: value for name, value in settings.items() if name.startswith("net.ipv")}
    addresses = ("192.0.2.11", "2001:db8::11")
    for address in addresses:
        assert "Cannot assign requested address" in host.run("python3", "-c", BIND, address).stderr, (
            "precondition: the address must not be assigned"
        )
    assert host.run("ip", "link", "add", "early0", "type", "veth").returncode == 0

    done = host.play("baseline", "configure", baseline_extra_ca_certificates="", baseline_sysctl=settings)
    assert done.returncode == 0 and "changed=2 " in done.stdout, done.stdout + done.stderr
    for address in addresses:
        done = succeeded(host.run("python3", "-c", BIND, address))
    assert host.run("ip", "link", "add", "late0", "type", "veth").returncode == 0
    for interface in ("early0", "late0"):
        for setting in (
            f"ipv4/conf/{interface}/send_redirects",
            f"ipv4/conf/{interface}/accept_redirects",
            f"ipv6/conf/{interface}/accept_redirects",
        ):
            assert host.run("cat", f"/proc/sys/net/{setting}").stdout == "0\n", setting

    done = host.play("baseline", "configure", baseline_extra_ca_certificates="", baseline_sysctl=settings)
    assert "changed=0 " in done.stdout, done.stdout + done.stderr


def test_reverting_a_kernel_setting_on_trial_restores_the_previous_value(host):
    def ttl():
        return succeeded(host.run("cat", "/proc/sys/net/ipv4/ip_default_ttl")).stdout

    before = ttl()
    succeeded(host.play("baseline", "kernel_trial", baseline_sysctl={"net.ipv4.ip_default_ttl": 1}))
    assert (ttl(), (host.etc / "sysctl.d/60-holdfast.conf").exists()) == ("1\n", False)
    succeeded(host.play("baseline", "kernel_trial", baseline_sysctl={}))
    assert ttl() == before


@pytest.fixture
def keys(host):
    """Start an SSH agent with seven keys, and yield an ssh command that offers them all."""
    socket = host.place / "agent"
    agent = subprocess.Popen(["ssh-agent", "-D", "-a", socket], stdout=subprocess.DEVNULL)
    wait_for("the agent listens", socket.exists)
    for number in range(7):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", host.place / f"key{number}"], check=True)
        subprocess.run(["ssh-add", "-q", host.place / f"key{number}"], env={"SSH_AUTH_SOCK": str(socket)}, check=True)
    options = [
        f"-oIdentityAgent={socket}",
        "-oStrictHostKeyChecking=no",
        "-oUserKnownHostsFile=/dev/null",
        "-F/dev/null",
        "-p2222",
    ]
    yield ["ssh", *options, "backup@127.0.0.1"]
    agent.terminate()
    agent.wait()


def test_an_admin_with_many_keys_logs_in_even_after_failed_attempts(host, keys):
    """Uses the installed sshd, which may be too old to have PerSourcePenalties and PerSourcePenaltyExemptList."""
    # The sandbox has no systemd, so stub systemctl. test_ssh_access.py covers the restart and the rollback.
    (host.etc / "systemd/system").mkdir(parents=True, exist_ok=True)
    (host.etc / "ssh/sshd_config").write_text("Include /etc/ssh/sshd_config.d/10-holdfast.conf\n")
    assert (
        host.run(
            "sh", "-c", "mount -t tmpfs tmpfs /usr/local/sbin && ln -s /bin/true /usr/local/sbin/systemctl"
        ).returncode
        == 0
    )
    done = succeeded(host.play("baseline", "ssh", firewall_admin_networks=["127.0.0.5/8", "2001:db8::/32"]))

    server = host.serve_ssh("-f", "/etc/ssh/sshd_config.d/10-holdfast.conf", known=host.place / "key6.pub")
    try:
        done = host.run(*keys, "echo", "in")
        assert done.stdout == "in\n", done.stderr
        for number in range(6):
            wrong = host.run(*keys, "-oIdentitiesOnly=yes", f"-oIdentityFile={host.place}/key{number}", "true")
            assert "Permission denied" in wrong.stderr, wrong.stderr
        assert host.run(*keys, "echo", "in").stdout == "in\n"
    finally:
        server.terminate()
        server.wait()


def test_configured_time_servers_replace_debians_pool(host):
    """Queries a real chronyd, started with Debian's configuration and without control of the clock."""
    program = Path(str(shutil.which("chronyd", path=PATH)))
    for name in ("sources.d", "conf.d"):
        (host.etc / "chrony" / name).mkdir(parents=True, exist_ok=True)
    shutil.copy(program.parents[1] / "share/chrony/chrony.conf", host.etc / "chrony/chrony.conf")
    before = (host.etc / "chrony/chrony.conf").read_text()

    def sources(*servers):
        succeeded(host.play("baseline", "time", baseline_ntp_servers=list(servers)))
        service = host.start(program, "-x", "-d", "-u", "root", "-f", "/etc/chrony/chrony.conf")
        try:
            command = ["chronyc", "-c", "-N", "sources", "-a"]
            wait_for(
                "chronyd answers or exits", lambda: service.poll() is not None or host.run(*command).returncode == 0
            )
            assert service.poll() is None, service.communicate()
            return {line.split(",")[2] for line in succeeded(host.run(*command)).stdout.splitlines()}
        finally:
            service.terminate()
            service.wait()

    assert sources("192.0.2.123", "192.0.2.124") == {"192.0.2.123", "192.0.2.124"}
    assert sources() == {"2.debian.pool.ntp.org"}
    assert (host.etc / "chrony/chrony.conf").read_text() == before
    assert_leases_tolerate_slewing(host)


def assert_leases_tolerate_slewing(host):
    """Assert that a lease expires before its successor stops waiting.

    In the worst case, the holder's clock is slowed and the successor's is sped up, both at chrony's maximum slew rate.
    """
    *_, ppm = 83333.333, *re.findall(r"(?m)^maxslewrate (.+)", succeeded(host.run("chronyd", "-p")).stdout)
    rate = float(ppm) / 1e6
    assert LEASE_SEC / (1 - rate) < WAIT_SEC / (1 + rate)


@pytest.mark.long
@pytest.mark.parametrize(
    "config", ["rtcsync", "confdir /etc/chrony/conf.d\nmaxslewrate 90000\n"], ids=["ignores", "overrides"]
)
def test_the_slew_rate_is_limited_under_a_providers_chrony_conf(host, config):
    (host.etc / "chrony/conf.d").mkdir(parents=True, exist_ok=True)
    (host.etc / "chrony/chrony.conf").write_text(config)
    succeeded(host.play("baseline", "time", "--check"))
    succeeded(host.play("baseline", "time"))
    assert_leases_tolerate_slewing(host)
    assert "changed=0 " in succeeded(host.play("baseline", "time")).stdout


def test_only_the_security_archive_is_installed_unattended(tmp_path):
    option = "Unattended-Upgrade::Origins-Pattern"
    (parts := tmp_path / "parts").mkdir()
    (parts / "50unattended-upgrades").write_text(
        option + ' { "origin=Debian,codename=${distro_codename},label=Debian"; };\n'
    )
    shutil.copy(ROOT / "roles/baseline/files/unattended-upgrades.conf", parts / "60holdfast-unattended-upgrades")
    (tmp_path / "apt.conf").write_text(f'Dir::Etc::Parts "{parts}";\n')
    dump = subprocess.check_output(
        ["apt-config", "dump", option], env=os.environ | {"APT_CONFIG": f"{tmp_path}/apt.conf"}, text=True
    )
    assert re.findall(r"label=([\w-]+)", dump) == ["Debian-Security"]


def test_sshd_denies_a_revoked_key_that_googles_agent_restored(host, keys):
    anna, ben = (" ".join((host.place / f"key{number}.pub").read_text().split()[:2]) for number in (0, 1))
    metadata = ["# Added by Google", f"{anna} admin"]
    lines, *_ = load("baseline", "baseline_authorized_keys").updated([*metadata, f"{anna} holdfast:anna"], {ben: "ben"})
    (host.place / "authorized").write_text("\n".join([*lines, *metadata, ""]))
    server = host.serve_ssh("-f", "/dev/null", known=host.place / "authorized")
    try:
        for use in (["echo in"], ["-W127.0.0.1:2222"]):
            logins = [
                [*keys, "-n", "-oIdentitiesOnly=yes", f"-oIdentityFile={host.place}/key{number}", *use]
                for number in (0, 1)
            ]
            assert [host.run(*login, input="\n").returncode == 0 for login in logins] == [False, True]
    finally:
        server.terminate()
        server.wait()
