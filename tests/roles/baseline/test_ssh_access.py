"""Roles baseline and firewall never lock the operator out: Ansible connects over SSH to a real sshd in its own
namespaces.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from tests.support import ROOT
from tests.support.own_host import PATH, OwnHost
from tests.support.programs import succeeded, write_program
from tests.support.role_modules import load

DROP_IN = "ssh/sshd_config.d/10-holdfast.conf"
CONSOLE_PASSWORD = "root:$6$salt$hash"
SYSTEMCTL = Path(__file__).with_name("systemctl.sh").read_text()


class Server(OwnHost):
    """A typical new cloud server: only root, with a key and a console password.

    Only the SSH config names the user and port.
    """

    def __init__(self, place):
        super().__init__(place)
        assert self.run("mount", "-t", "tmpfs", "tmpfs", "/usr/local/sbin").returncode == 0
        (self.etc / "systemd/system").mkdir(parents=True, exist_ok=True)
        (self.etc / "own").mkdir()
        write_program(self.etc / "own/systemctl", SYSTEMCTL)
        self.env = {
            name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE_", "SUDO_", "SSH_"))
        }
        self.env["PATH"] = f"/etc/own:{PATH}"
        # All test hosts have the same address, so with the default ControlPath directory SSH would reuse another test's
        # connection.
        self.env["ANSIBLE_SSH_CONTROL_PATH_DIR"] = "/run/ansible-control"
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", place / "key"], check=True)
        for old in self.etc.glob("ssh/sshd_config.d/*"):
            old.unlink()
        (self.etc / "ssh/sshd_config").write_text(
            "Include /etc/ssh/sshd_config.d/*.conf\nPort 2222\nPidFile /run/sshd.pid\n"
            "HostKey /etc/ssh/ssh_host_ed25519_key\n"
            f"StrictModes no\nAuthorizedKeysFile {place}/key.pub\nSetEnv PATH={self.env['PATH']}\n"
            "Subsystem sftp internal-sftp\n"
        )
        (place / "known").write_text(f"[127.0.0.1]:2222 {(self.etc / 'ssh/ssh_host_ed25519_key.pub').read_text()}")
        (place / "config").write_text(
            f"User root\nPort 2222\nIdentityFile {place}/key\nUserKnownHostsFile {place}/known\n"
            "ControlPath /run/shared\n"
        )
        assert self.run("chpasswd", "--encrypted", input=CONSOLE_PASSWORD).returncode == 0
        assert self.run("systemctl", "restart", "ssh", env=self.env).returncode == 0

    def close(self):
        self.run("ssh", "-F", "config", "-O", "exit", "127.0.0.1")
        self.run("sh", "-c", 'kill "$(cat /run/sshd.pid)"')
        super().close()

    def deploy(self, *entries, strategy="mitogen_linear", env=None, **variables):
        tasks = [
            {"ansible.builtin.import_role": {"name": role, "tasks_from": entry, "rolespec_validate": False}}
            for role, entry in (name.split("/") for name in entries)
        ]
        host = {
            "ansible_host": "127.0.0.1",
            "ansible_ssh_common_args": f"-F {self.place}/config",
            "firewall_admin_networks": ["127.0.0.1"],
        }
        host |= {"ansible_python_interpreter": "{{ ansible_playbook_python }}", "ansible_remote_tmp": "/run/ansible"}
        (self.place / "play.yml").write_text(yaml.safe_dump([{"hosts": "all", "tasks": tasks}]))
        (self.place / "hosts.json").write_text(json.dumps({"all": {"hosts": {"own": host | variables}}}))
        env = self.env | {"ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_STRATEGY": strategy} | (env or {})
        done = self.run(
            ROOT / ".venv/bin/ansible-playbook", "-i", "hosts.json", "play.yml", env=env, stdin=subprocess.DEVNULL
        )
        return done.returncode, done.stdout + done.stderr

    def change(self, *arguments, **options):
        return self.run(
            "sh", ROOT / "roles/baseline/files/holdfast-ssh-change", *arguments, env=self.env, **options
        ).returncode

    def root_logs_in(self):
        return self.run("ssh", "-F", "config", "-S", "none", "-oBatchMode=yes", "127.0.0.1", "true").returncode == 0

    def passes_the_checklist(self):
        check = "from tests.support.role_modules import load; print(load('verify', 'verify_host').Host.ssh(None)[0])"
        done = succeeded(self.run(sys.executable, "-c", check, env=self.env | {"PYTHONPATH": str(ROOT)}))
        return done.stdout == "True\n"

    def has_console_password(self):
        return f"{CONSOLE_PASSWORD}:" in (self.etc / "shadow").read_text()

    def timer_is_running(self):
        return (self.etc / "timer-running").exists()


@pytest.fixture
def server(tmp_path):
    server = Server(tmp_path)
    yield server
    server.close()


def test_root_keeps_its_key_login_and_console_password(server):
    code, output = server.deploy("baseline/ssh")
    assert code == 0, output
    assert server.run("systemctl", "restart", "ssh", env=server.env).returncode == 0
    assert server.root_logs_in() and server.has_console_password() and not server.timer_is_running()
    assert server.passes_the_checklist()
    (server.etc / DROP_IN).write_text((server.etc / DROP_IN).read_text().replace("PermitRootLogin", "#"))
    assert not server.passes_the_checklist(), "root login must be configured explicitly, not left to Debian's default"


@pytest.mark.long
def test_a_run_as_another_user_disables_root_only_on_request(server):
    assert server.deploy("baseline/ssh")[0] == 0
    colleague = {"ansible_connection": "local", "env": {"SUDO_USER": "backup"}}
    code, output = server.deploy("baseline/ssh", **colleague)
    assert code == 0 and "changed=0 " in output and server.root_logs_in(), output
    code, output = server.deploy("baseline/ssh", baseline_root_login="disable", **colleague)
    assert code == 0 and not server.root_logs_in() and not server.has_console_password(), output


@pytest.mark.parametrize("strategy", ["mitogen_linear", pytest.param("linear", marks=pytest.mark.long)])
def test_a_change_that_breaks_new_logins_is_rolled_back(server, strategy):
    """sshd rejects the key while Holdfast's drop-in config is installed.

    Ansible's existing connection survives that, so it must not count as a successful login.
    """
    (server.etc / "ssh/sshd_config.d/50-provider.conf").write_text("AuthorizedKeysFile /run/keys\n")
    (server.etc / "own/systemctl").write_text(
        SYSTEMCTL.replace(
            "case", f"rm -f /run/keys; [ -e /etc/{DROP_IN} ] || cp {server.place}/key.pub /run/keys\ncase", 1
        )
    )
    code, output = server.deploy("baseline/ssh", strategy=strategy)
    assert code == 2 and "Permission denied" in output, output
    assert server.root_logs_in() and not (server.etc / DROP_IN).exists() and not server.timer_is_running()


def test_a_rollback_restores_the_last_confirmed_ssh_configuration(server):
    assert server.change("apply", input="MaxAuthTries 9\n") == server.change("confirm") == 0
    for _interrupted_run in range(2):
        assert server.change("apply", "--lock-root", input="PermitRootLogin no\n") == 0
    assert server.timer_is_running() and not server.root_logs_in() and not server.has_console_password()
    assert server.change("rollback") == 0
    assert (
        server.root_logs_in()
        and server.has_console_password()
        and (server.etc / DROP_IN).read_text() == "MaxAuthTries 9\n"
    )
    assert server.change("confirm") == 1, "a confirmation that comes too late must fail the run"


@pytest.mark.long
def test_an_access_list_that_a_restart_would_activate_is_refused(server):
    (server.etc / "ssh/sshd_config.d/50-provider.conf").write_text("AllowUsers somebody\n")
    code, output = server.deploy("baseline/ssh")
    assert code == 2 and "AllowUsers" in output and server.root_logs_in(), output


@pytest.mark.parametrize(
    ("config", "excluded_by"),
    [
        ("", ""),
        ("allowusers bob\nallowusers adm*", ""),
        ("allowusers admin@192.0.2.0/24", ""),
        ("allowusers bob root", "AllowUsers"),
        ("denyusers admin@192.0.2.7", ""),
        ("denyusers adm?n", "DenyUsers"),
        ("allowgroups sudo", ""),
        ("allowgroups ssh-users", "AllowGroups"),
        ("denygroups sudo", "DenyGroups"),
    ],
)
def test_an_access_list_that_excludes_the_user_is_detected(config, excluded_by):
    module = load("baseline", "baseline_sshd")
    assert module.excluding_list(module.parse(config), "admin", ["admin", "sudo"]) == excluded_by


def test_preflight_refuses_a_firewall_that_would_close_the_ssh_port(server):
    code, output = server.deploy("firewall/preflight", firewall_ssh_port=22)
    assert code == 2 and "ansible_port" in output and "firewall_ssh_port: 2222" in output, output


@pytest.mark.long
def test_behind_port_forwarding_the_firewall_uses_the_hosts_own_ssh_port(server):
    forward = "table ip nat { chain out { type nat hook output priority -100; tcp dport 2201 redirect to :2222; }; }"
    assert server.run("nft", forward).returncode == 0
    (server.place / "known").write_text((server.place / "known").read_text().replace(":2222", ":2201"))
    forwarded = {"ansible_port": 2201, "ansible_become": True}
    code, output = server.deploy("firewall/preflight", firewall_ssh_port=2222, **forwarded)
    assert code == 0, output
    code, output = server.deploy("firewall/preflight", firewall_ssh_port=2201, **forwarded)
    assert code == 2 and "firewall_ssh_port: 2222" in output, output

    # A failover skips preflight, so isolation must keep the real SSH port open even if firewall_ssh_port is wrong.
    (server.etc / "holdfast/firewall").mkdir(parents=True, exist_ok=True)
    code, output = server.deploy("firewall/isolate", firewall_ssh_port=2201, ansible_port=2201)
    assert (
        code == 0 and "dport { 2201, 2222 }" in server.run("nft", "list", "table", "inet", "holdfast_isolation").stdout
    ), output


@pytest.mark.long
def test_an_operator_logs_in_with_a_key_from_the_inventory_and_cannot_remove_that_key(server):
    (operators := server.place / "operators").mkdir()
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", server.place / "second"], check=True)
    for name, key in (("anna", "key.pub"), ("ben", "second.pub")):
        (operators / f"{name}.pub").write_text((server.place / key).read_text())
    shared = {
        "baseline_operators_directory": str(operators),
        "baseline_known_hosts_file": f"{server.place}/known_hosts",
    }
    entries = ("baseline/preflight", "baseline/ssh", "baseline/keys")
    (server.etc / "os-release").unlink()
    (server.etc / "os-release").write_text("ID=debian\nNAME=Debian\nVERSION_ID=13\n")
    (server.etc / "debian_version").write_text("13.1\n")
    code, output = server.deploy(*entries, **shared)
    assert code == 0, output

    (server.place / "known").unlink()
    assert server.run("ssh", "-F", "config", "-O", "exit", "127.0.0.1").returncode == 0
    ben = shared | {"env": {"HOLDFAST_SSH_KEY": "second"}, "ansible_ssh_private_key_file": "/home/anna/key"}
    code, output = server.deploy(*entries, **ben)
    assert code == 0 and "changed=0 " in output, output

    authorized = (server.place / "key.pub").read_text()
    (operators / "ben.pub").rename(server.place / "ben.pub")
    code, output = server.deploy(*entries, **ben)
    assert code == 2 and "operators/ben.pub" in output and (server.place / "key.pub").read_text() == authorized, output

    (server.place / "ben.pub").replace(operators / "anna.pub")
    code, output = server.deploy(*entries, strategy="linear", **ben)
    assert code == 0, output
    login = [
        "ssh",
        "-F",
        "config",
        "-S",
        "none",
        "-oBatchMode=yes",
        "-oUserKnownHostsFile=known_hosts",
        "127.0.0.1",
        "true",
    ]
    assert "Permission denied" in server.run(*login).stderr
