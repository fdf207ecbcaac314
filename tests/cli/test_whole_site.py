"""`holdfast-deploy site` on new servers: its prompts, its checks, and when it hands over to plain ansible-playbook."""

import re
import shutil
import subprocess

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret
from holdfast_cli.deploy import site
from holdfast_ops.errors import Problem

from tests.support.host_variables import add_vault
from tests.support.own_host import PATH
from tests.support.programs import succeeded
from tests.support.ssh_hosts import Servers

#: Makes preflight fail, so that the run stops before it changes a host.
NO_ADMINS = '{"firewall_admin_networks": []}'


@pytest.fixture
def servers(tmp_path):
    found = Servers(tmp_path)
    yield found
    found.close()


@pytest.fixture
def servers_with_sudo(tmp_path):
    found = Servers(tmp_path, user="backup")
    yield found
    found.close()


@pytest.fixture
def servers_with_bucket(tmp_path):
    found = Servers(tmp_path, backups="s3:s3.example.net/bucket", alerts="pagerduty")
    yield found
    found.close()


def test_unknown_host_keys_need_confirmation(servers_with_bucket):
    """Without a terminal, the output also says where to put the missing credentials."""
    servers = servers_with_bucket
    code, output = servers.site()
    assert re.search("vault_backup_s3_secret_key.*mine/group_vars/all/vault.yml", output), output
    assert re.search("vault_alerts_pagerduty_key.*mine/group_vars/all/vault.yml", output), output
    assert code == 4 and output.count("unknown SSH host key") == 3 and "--accept-host-keys" in output, output
    assert not servers.known.exists()
    code, output = servers.site(typed={"(yes/no)": "no"})
    fingerprint = servers.host.run("ssh-keygen", "-lf", "/etc/ssh/ssh_host_ed25519_key.pub").stdout.split()[1]
    assert (
        code == 4
        and output.count(fingerprint) == 3
        and output.count("(yes/no)") == 1
        and "--accept-host-keys" in output
    ), output
    assert not servers.known.exists() and not (servers.home / ".holdfast-vault-password").exists()


def test_the_first_run_prompts_generates_secrets_and_reaches_preflight(servers_with_bucket):
    """The second run neither prompts nor generates anything."""
    servers = servers_with_bucket
    typed = {
        "(yes/no)": "yes",
        "key ID": "AKEYOFOURS",
        "secret access key": "its+secret/part",
        "PagerDuty": "routing0123",
    }
    code, output = servers.site("-e", NO_ADMINS, typed=typed)
    assert code == 2 and "firewall_admin_networks is empty" in output, output
    assert "no standby" in output and "Generate the secrets" in output, output
    password = servers.home / ".holdfast-vault-password"
    assert str(password) in output and password.stat().st_mode & 0o077 == 0
    again = f"run bin/holdfast-deploy site -i mine -e '{NO_ADMINS}' again"
    assert again in output and "Log: " in output, output
    [*_, log] = sorted((servers.home / "holdfast-mine/log").iterdir())
    assert str(log) in output and "TASK [firewall : " in log.read_text()
    assert "TASK [" not in output and "its+secret/part" not in output + log.read_text()
    opener = VaultLib([("default", VaultSecret(password.read_bytes().strip()))])
    vault = yaml.safe_load(opener.decrypt((servers.inventory / "group_vars/all/vault.yml").read_bytes()))
    assert (vault["vault_backup_s3_key_id"], vault["vault_backup_s3_secret_key"]) == ("AKEYOFOURS", "its+secret/part")
    assert vault["vault_alerts_pagerduty_key"] == "routing0123" and "monitoring_receivers" not in output
    before = (
        servers.known.read_text(),
        password.read_text(),
        (servers.inventory / "group_vars/all/vault.yml").read_text(),
    )
    code, output = servers.site("-e", NO_ADMINS)
    assert code == 2 and "firewall_admin_networks is empty" in output and "Generate the secrets" not in output, output
    assert before == (
        servers.known.read_text(),
        password.read_text(),
        (servers.inventory / "group_vars/all/vault.yml").read_text(),
    )


def test_a_changed_host_key_is_never_accepted(servers):
    servers.known.parent.mkdir()
    other = servers.home / "other"
    for kind, address in (("ed25519", "127.0.0.11"), ("ecdsa", "127.0.0.12")):
        other.unlink(missing_ok=True)
        subprocess.run(["ssh-keygen", "-q", "-t", kind, "-N", "", "-f", other], check=True)
        with servers.known.open("a") as known:
            known.write(f"[{address}]:2222 {other.with_suffix('.pub').read_text()}")
    before = servers.known.read_text()
    code, output = servers.site("--accept-host-keys")
    assert code == 4 and output.count("host key has changed") == 2, output
    assert '-R "[127.0.0.12]:2222"' in output.replace("'", '"') and "2 of 3 hosts" in output, output
    after = servers.known.read_text()
    assert after.startswith(before) and [line.split()[0] for line in after[len(before) :].splitlines()] == [
        "[127.0.0.13]:2222"
    ]


def test_problems_of_all_hosts_are_reported_together(servers):
    servers.edit("ansible_host: 127.0.0.13", "ansible_host: 127.0.0.13, ansible_port: 2223")
    servers.edit("ansible_host: 127.0.0.12", "ansible_host: 127.0.0.12, ansible_user: somebody")
    servers.system("ubuntu", 24)
    code, output = servers.site("--accept-host-keys")
    assert code == 4 and "3 of 3 hosts" in output, output
    for host, wrong in {
        "a1": "runs ubuntu 24",
        "b1": "rejected the login",
        "c1": "does not answer: ssh: connect to host",
    }.items():
        assert re.search(rf"^ *{host} +{wrong}", output, re.M), output
    assert not (servers.inventory / "group_vars").exists()


def test_topology_and_capacity_problems_are_shown_in_one_table(servers):
    """The servers share a network namespace, in which sshd already uses port 2222."""
    servers.edit(
        "zone: c, node_number: 3}", "zone: b, edge_cp_port: 2222}\n            d1: {ansible_host: localhost, zone: d}"
    )
    servers.edit("zone: a,", f"zone: a, redis_node_maxmemory_bytes: {1 << 50},")
    servers.edit("zone: b, node_number: 2", "zone: b")
    code, output = servers.site("--accept-host-keys")
    assert code == 2 and "no host was changed" in output, output
    for row in (
        "east +has 4 nodes +use 3, 5 or 7",
        "east +has 2 hosts in zone b",
        "d1 +localhost .* set address",
        "c1 +port 2222 .* sport = :2222",
        "a1 +has .* GiB of memory .* lower redis_node_maxmemory_bytes",
        "a1 +has .* GiB free for /srv/holdfast/redis",
    ):
        assert re.search(f"^ *{row}", output, re.M), f"{row}\n{output}"
    assert "3 of 4 hosts" in output and not (servers.inventory / "group_vars").exists(), output


def behind_nat(servers):
    """Put b1 behind NAT: it is reached at 192.0.2.12, but its interface has 10.0.0.12."""
    servers.edit("127.0.0.12", "192.0.2.12")
    nat = "table ip t { chain c { type nat hook output priority -100; ip daddr 192.0.2.12 dnat to 10.0.0.12; }; }"
    succeeded(
        servers.host.run(
            "sh", "-ec", f"ip address add 10.0.0.12/32 dev lo; ip route add 192.0.2.0/24 dev lo; nft '{nat}'"
        )
    )


@pytest.mark.long
def test_a_nat_address_is_refused_as_the_hosts_interface_address(servers):
    """Checked by `site` itself, and by preflight for operators who run Ansible directly."""
    behind_nat(servers)
    code, output = servers.site("--accept-host-keys")
    assert (
        code == 2 and re.search(r"^ *b1 .*192\.0\.2\.12.* 10\.0\.0\.12 ", output, re.M) and "1 of 3 hosts" in output
    ), output
    add_vault(servers.inventory)
    code, output = servers.site("--limit", "b1", "-e", "firewall_ssh_port=2222")
    assert code == 2 and re.search(r"fatal: \[b1\].*192\.0\.2\.12.* 10\.0\.0\.12", output), output


@pytest.mark.long
def test_preflight_verifies_the_public_address_and_then_reports_a_blocked_port(servers):
    behind_nat(servers)
    servers.edit("ansible_host: 192.0.2.12", "ansible_host: localhost, address: 10.0.0.12, public_address: 192.0.2.12")
    add_vault(servers.inventory)
    rule = "ip daddr 10.0.0.12 tcp dport 9101 reject with icmp type admin-prohibited"
    succeeded(servers.host.run("nft", f"table ip t {{ chain f {{ type filter hook input priority 0; {rule}; }}; }}"))
    code, output = servers.site("--accept-host-keys", "-e", "firewall_ssh_port=2222")
    assert code == 2 and re.search(
        r"a1 cannot reach 10\.0\.0\.12:9101 \(exporters on b1\)\.", " ".join(output.split())
    ), output
    [*_, log] = sorted((servers.home / "holdfast-mine/log").iterdir())
    assert "each public address leads to its host" in log.read_text() and "cannot verify" not in log.read_text()


@pytest.mark.long
def test_a_public_address_that_leads_to_another_machine_is_refused(servers):
    behind_nat(servers)
    servers.edit("ansible_host: 192.0.2.12", "ansible_host: 10.0.0.12, public_address: 192.0.2.99")
    add_vault(servers.inventory)
    key = servers.home / "other"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    other = servers.host.start(
        shutil.which("sshd", path=PATH), "-D", "-e", "-f/dev/null", "-p2200", f"-h{key}", "-oPidFile=none"
    )
    try:
        assert "listening" in other.stderr.readline()
        succeeded(servers.host.run("nft", "add rule ip t c ip daddr 192.0.2.99 tcp dport 2222 dnat to 10.0.0.12:2200"))
        # The second sshd shares the hosts' network, so the firewall sees it as their software.
        code, output = servers.site("--accept-host-keys", "-e", "firewall_ssh_port=2222 accept_changes=software")
    finally:
        other.terminate()
        other.wait()
    assert code == 2 and re.search(r"192\.0\.2\.99 of b1 .* different SSH host key", " ".join(output.split())), output


@pytest.mark.long
def test_an_unreachable_host_is_skipped_in_an_existing_deployment(servers):
    servers.edit("ansible_host: 127.0.0.13", "ansible_host: 127.0.0.13, ansible_port: 2223")
    record = servers.host.etc / "holdfast/redis/db_g1/role"
    record.parent.mkdir(parents=True)
    record.write_text("primary\n")
    code, output = servers.site("--accept-host-keys", "-e", NO_ADMINS)
    assert code == 4 and "Skipping unreachable" in output and "firewall_admin_networks is empty" in output, output


def test_the_sudo_password_is_prompted_for_and_verified(servers_with_sudo):
    code, output = servers_with_sudo.site("--accept-host-keys")
    assert code == 2 and output.count("sudo requires a password") == 3 and "ansible_become_password" in output, output
    code, output = servers_with_sudo.site(typed={"sudo password for": "wrong one"})
    assert code == 2 and output.count("rejected the sudo password") == 3, output


@pytest.mark.long
def test_the_sudo_password_is_prompted_for_once(servers_with_sudo):
    code, output = servers_with_sudo.site(
        "--accept-host-keys", "-e", NO_ADMINS, typed={"sudo password for a1, b1, c1:": "right one"}
    )
    assert code == 2 and "firewall_admin_networks is empty" in output and "right one" not in output, output


@pytest.mark.parametrize(
    "words", ["--check", "-v", "--diff -i mine", "-i mine --list-tasks", "--limit a1", "--tags edge", "-K", "-i"]
)
def test_other_options_fall_back_to_plain_ansible_playbook(words, monkeypatch):
    monkeypatch.delenv("ANSIBLE_CONFIG", raising=False)
    assert site.understood(words.split()) is None


def test_ansible_environment_variables_fall_back_to_plain_ansible_playbook(monkeypatch):
    for name in ("ANSIBLE_CONFIG", "ANSIBLE_NOCOLOR", "ANSIBLE_STDOUT_CALLBACK"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("ANSIBLE_VAULT_PASSWORD_FILE", "x")
    assert site.understood(["-i", "mine", "-e", "a=1"])
    monkeypatch.setenv("ANSIBLE_STDOUT_CALLBACK", "json")
    assert site.understood(["-i", "mine"]) is None
    with pytest.raises(Problem, match=r"--accept-host-keys .* ANSIBLE_STDOUT_CALLBACK"):
        site.understood(["-i", "mine", "--accept-host-keys"])


@pytest.mark.long
def test_site_warns_if_there_are_no_alert_receivers(servers):
    _, output = servers.site("--accept-host-keys", "-e", NO_ADMINS)
    assert re.search("WARNING.*monitoring_receivers", output), output
