"""`holdfast-deploy site` on servers that nobody has spoken to: what it asks, what it refuses, and what it leaves to ansible-playbook."""

import re
import shutil
import subprocess

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret
from holdfast_cli.deploy import site
from holdfast_cli.progress import Problem
from host_variables import add_vault
from own_host import PATH
from programs import succeeded
from ssh_hosts import Servers

#: Refused by preflight, before any host is touched.
NOBODY = '{"firewall_admin_networks": []}'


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


def test_unknown_keys_need_a_yes(servers_with_bucket):
    """And without a terminal the place of the bucket's keys is named."""
    servers = servers_with_bucket
    code, said = servers.site()
    assert re.search("vault_backup_s3_secret_key.*mine/group_vars/all/vault.yml", said), said
    assert re.search("vault_alerts_pagerduty_key.*mine/group_vars/all/vault.yml", said), said
    assert code == 4 and said.count("unknown SSH host key") == 3 and "--accept-host-keys" in said, said
    assert not servers.known.exists()
    code, said = servers.site(typed={"(yes/no)": "no"})
    fingerprint = servers.host.run("ssh-keygen", "-lf", "/etc/ssh/ssh_host_ed25519_key.pub").stdout.split()[1]
    assert code == 4 and said.count(fingerprint) == 3 and said.count("(yes/no)") == 1 and "--accept-host-keys" in said, said
    assert not servers.known.exists() and not (servers.home / ".holdfast-vault-password").exists()


def test_from_a_yes_to_what_preflight_refuses(servers_with_bucket):
    """The questions; then secrets, and the playbook as far as it goes here. The second time nothing is asked or made."""
    servers = servers_with_bucket
    typed = {"(yes/no)": "yes", "key ID": "AKEYOFOURS", "secret access key": "its+secret/part", "PagerDuty": "routing0123"}
    code, said = servers.site("-e", NOBODY, typed=typed)
    assert code == 2 and "firewall_admin_networks is empty" in said, said
    assert "no standby" in said and "Generate the secrets" in said, said
    password = servers.home / ".holdfast-vault-password"
    assert str(password) in said and password.stat().st_mode & 0o077 == 0
    again = f"run bin/holdfast-deploy site -i mine -e '{NOBODY}' again"
    assert again in said and "Log: " in said, said
    [*_, log] = sorted((servers.home / "holdfast-mine/log").iterdir())
    assert str(log) in said and "TASK [firewall : " in log.read_text()
    assert "TASK [" not in said and "its+secret/part" not in said + log.read_text()
    opener = VaultLib([("default", VaultSecret(password.read_bytes().strip()))])
    vault = yaml.safe_load(opener.decrypt((servers.inventory / "group_vars/all/vault.yml").read_bytes()))
    assert (vault["vault_backup_s3_key_id"], vault["vault_backup_s3_secret_key"]) == ("AKEYOFOURS", "its+secret/part")
    assert vault["vault_alerts_pagerduty_key"] == "routing0123" and "monitoring_receivers" not in said
    held = servers.known.read_text(), password.read_text(), (servers.inventory / "group_vars/all/vault.yml").read_text()
    code, said = servers.site("-e", NOBODY)
    assert code == 2 and "firewall_admin_networks is empty" in said and "Generate the secrets" not in said, said
    assert held == (servers.known.read_text(), password.read_text(), (servers.inventory / "group_vars/all/vault.yml").read_text())


def test_a_key_that_changed_is_never_taken(servers):
    servers.known.parent.mkdir()
    other = servers.home / "other"
    for kind, address in (("ed25519", "127.0.0.11"), ("ecdsa", "127.0.0.12")):
        other.unlink(missing_ok=True)
        subprocess.run(["ssh-keygen", "-q", "-t", kind, "-N", "", "-f", other], check=True)
        with servers.known.open("a") as known:
            known.write(f"[{address}]:2222 {other.with_suffix('.pub').read_text()}")
    before = servers.known.read_text()
    code, said = servers.site("--accept-host-keys")
    assert code == 4 and said.count("host key has changed") == 2, said
    assert '-R "[127.0.0.12]:2222"' in said.replace("'", '"') and "2 of 3 hosts" in said, said
    after = servers.known.read_text()
    assert after.startswith(before) and [line.split()[0] for line in after[len(before) :].splitlines()] == ["[127.0.0.13]:2222"]


def test_all_that_is_missing_comes_at_once(servers):
    servers.edit("ansible_host: 127.0.0.13", "ansible_host: 127.0.0.13, ansible_port: 2223")
    servers.edit("ansible_host: 127.0.0.12", "ansible_host: 127.0.0.12, ansible_user: somebody")
    servers.system("ubuntu", 24)
    code, said = servers.site("--accept-host-keys")
    assert code == 4 and "3 of 3 hosts" in said, said
    for host, wrong in {"a1": "runs ubuntu 24", "b1": "rejected the login", "c1": "does not answer: ssh: connect to host"}.items():
        assert re.search(rf"^ *{host} +{wrong}", said, re.M), said
    assert not (servers.inventory / "group_vars").exists()


def test_what_does_not_fit_comes_in_one_table(servers):
    """The servers share one network, where the port of their SSH server is taken."""
    servers.edit("zone: c, node_number: 3}", "zone: b, edge_cp_port: 2222}\n            d1: {ansible_host: localhost, zone: d}")
    servers.edit("zone: a,", f"zone: a, redis_node_maxmemory_bytes: {1 << 50},")
    servers.edit("zone: b, node_number: 2", "zone: b")
    code, said = servers.site("--accept-host-keys")
    assert code == 2 and "no host was changed" in said, said
    for row in (
        "east +has 4 nodes +use 3, 5 or 7",
        "east +has 2 hosts in zone b",
        "d1 +localhost .* set address",
        "c1 +port 2222 .* sport = :2222",
        "a1 +has .* GiB of memory .* lower redis_node_maxmemory_bytes",
        "a1 +has .* GiB free for /srv/holdfast/redis",
    ):
        assert re.search(f"^ *{row}", said, re.M), f"{row}\n{said}"
    assert "3 of 4 hosts" in said and not (servers.inventory / "group_vars").exists(), said


def behind_nat(servers):
    """b1 is reached at 192.0.2.12, but has 10.0.0.12."""
    servers.edit("127.0.0.12", "192.0.2.12")
    nat = "table ip t { chain c { type nat hook output priority -100; ip daddr 192.0.2.12 dnat to 10.0.0.12; }; }"
    succeeded(servers.host.run("sh", "-ec", f"ip address add 10.0.0.12/32 dev lo; ip route add 192.0.2.0/24 dev lo; nft '{nat}'"))


def test_a_public_address_is_refused_as_the_hosts_own(servers):
    """By the first table, and by preflight for those who run Ansible themselves."""
    behind_nat(servers)
    code, said = servers.site("--accept-host-keys")
    assert code == 2 and re.search(r"^ *b1 .*192\.0\.2\.12.* 10\.0\.0\.12 ", said, re.M) and "1 of 3 hosts" in said, said
    add_vault(servers.inventory)
    code, said = servers.site("--limit", "b1", "-e", "firewall_ssh_port=2222")
    assert code == 2 and re.search(r"fatal: \[b1\].*192\.0\.2\.12.* 10\.0\.0\.12", said), said


@pytest.mark.long
def test_a_closed_port_is_refused_once_the_public_address_is_verified(servers):
    behind_nat(servers)
    servers.edit("ansible_host: 192.0.2.12", "ansible_host: localhost, address: 10.0.0.12, public_address: 192.0.2.12")
    add_vault(servers.inventory)
    rule = "ip daddr 10.0.0.12 tcp dport 9101 reject with icmp type admin-prohibited"
    succeeded(servers.host.run("nft", f"table ip t {{ chain f {{ type filter hook input priority 0; {rule}; }}; }}"))
    code, said = servers.site("--accept-host-keys", "-e", "firewall_ssh_port=2222")
    assert code == 2 and re.search(r"a1 cannot reach 10\.0\.0\.12:9101 \(exporters on b1\)\.", " ".join(said.split())), said
    [*_, log] = sorted((servers.home / "holdfast-mine/log").iterdir())
    assert "each public address leads to its host" in log.read_text() and "cannot verify" not in log.read_text()


@pytest.mark.long
def test_a_public_address_that_leads_to_another_machine_is_refused(servers):
    behind_nat(servers)
    servers.edit("ansible_host: 192.0.2.12", "ansible_host: 10.0.0.12, public_address: 192.0.2.99")
    add_vault(servers.inventory)
    key = servers.home / "other"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    other = servers.host.start(shutil.which("sshd", path=PATH), "-D", "-e", "-f/dev/null", "-p2200", f"-h{key}", "-oPidFile=none")
    try:
        assert "listening" in other.stderr.readline()
        succeeded(servers.host.run("nft", "add rule ip t c ip daddr 192.0.2.99 tcp dport 2222 dnat to 10.0.0.12:2200"))
        code, said = servers.site("--accept-host-keys", "-e", "firewall_ssh_port=2222")
    finally:
        other.terminate()
        other.wait()
    assert code == 2 and re.search(r"192\.0\.2\.99 of b1 .* different SSH host key", " ".join(said.split())), said


@pytest.mark.long
def test_a_host_that_is_down_does_not_hold_up_a_running_system(servers):
    servers.edit("ansible_host: 127.0.0.13", "ansible_host: 127.0.0.13, ansible_port: 2223")
    record = servers.host.etc / "holdfast/redis/db_g1/role"
    record.parent.mkdir(parents=True)
    record.write_text("primary\n")
    code, said = servers.site("--accept-host-keys", "-e", NOBODY)
    assert code == 4 and "Skipping unreachable" in said and "firewall_admin_networks is empty" in said, said


def test_the_password_of_sudo_is_asked_for_and_tried(servers_with_sudo):
    code, said = servers_with_sudo.site("--accept-host-keys")
    assert code == 2 and said.count("sudo requires a password") == 3 and "ansible_become_password" in said, said
    code, said = servers_with_sudo.site(typed={"sudo password for": "wrong one"})
    assert code == 2 and said.count("rejected the sudo password") == 3, said


@pytest.mark.long
def test_the_password_of_sudo_is_asked_for_once(servers_with_sudo):
    code, said = servers_with_sudo.site("--accept-host-keys", "-e", NOBODY, typed={"sudo password for a1, b1, c1:": "right one"})
    assert code == 2 and "firewall_admin_networks is empty" in said and "right one" not in said, said


@pytest.mark.parametrize("words", ["--check", "-v", "--diff -i mine", "-i mine --list-tasks", "--limit a1", "--tags edge", "-K", "-i"])
def test_with_other_options_it_is_all_ansibles(words, monkeypatch):
    monkeypatch.delenv("ANSIBLE_CONFIG", raising=False)
    assert site.understood(words.split()) is None


def test_who_steers_ansible_by_variables_gets_ansible(monkeypatch):
    for name in ("ANSIBLE_CONFIG", "ANSIBLE_NOCOLOR", "ANSIBLE_STDOUT_CALLBACK"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("ANSIBLE_VAULT_PASSWORD_FILE", "x")
    assert site.understood(["-i", "mine", "-e", "a=1"])
    monkeypatch.setenv("ANSIBLE_STDOUT_CALLBACK", "json")
    assert site.understood(["-i", "mine"]) is None
    with pytest.raises(Problem, match=r"--accept-host-keys .* ANSIBLE_STDOUT_CALLBACK"):
        site.understood(["-i", "mine", "--accept-host-keys"])


@pytest.mark.long
def test_it_warns_if_alerts_reach_nobody(servers):
    _, said = servers.site("--accept-host-keys", "-e", NOBODY)
    assert re.search("WARNING.*monitoring_receivers", said), said
