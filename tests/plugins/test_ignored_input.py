"""A setting, file, group or option that has no effect is named, and a correct inventory gets no warning."""

import os
import re
import subprocess

import pytest
import yaml
from holdfast_cli.deploy import init

from tests.support import ROOT
from tests.support.host_variables import add_vault
from tests.support.init_arguments import STANDBY, ZONES, arguments
from tests.support.loaded_ansible import playbook
from tests.support.releases import export

HOSTS = """
[region_east]
a1 ansible_host=127.77.0.11 zone=a
b1 ansible_host=127.77.0.12 zone=b
c1 ansible_host=127.77.0.13 zone=c
[zones:children]
region_east
[operations]
ops ansible_host=127.77.0.20
[all:vars]
ansible_port=1
firewall_admin_networks=["127.0.0.0/8"]
app_replicas=3
"""
SETTING = "app_tfstate: true\n"
#: A file, its text, and the words that one warning must contain.
MISTAKES = [
    ("group_vars/all/a.yml", "served_network: [SECRET]", "a.yml served_networks?"),
    ("group_vars/all/b.yml", "\ufeffAPP-TFSTATE: true\r\n", "APP-TFSTATE app_tfstate?"),
    ("group_vars/all/c.yml", "redis_node_maxmemory_gb: 4", "c.yml redis_node_maxmemory_bytes?"),
    ("group_vars/all/d.yml", "MAX_VALUE_BYTES: 9", "d.yml app_max_value_bytes?"),
    ("group_vars/all/e.yml", "app: {workers: 2}", "e.yml app_workers"),
    ("group_vars/all/f.yml", "{registry_password:SECRET}", "f.yml registry_password"),
    ("group_vars/all/g.yml", "ansible_usr: admin", "ansible_usr ansible_user?"),
    ("group_vars/all/h.yml", "who_may_connect: office", "who_may_connect foreign_names"),
    ("group_vars/all/i.yml", "{served_networks: [any], client_networks: [any]}", "i.yml client_networks"),
    ("group_vars/all/j.json", '{"app_workers": 1, "app_workers": 2}', "j.json app_workers"),
    ("group_vars/all/k.yml.txt", SETTING, "k.yml.txt"),
    ("group_vars/all/l.yml", "admin_networks: []", "l.yml firewall_admin_networks?"),
    ("group_vars/all/m.yml", "ssh_port: 2222", "m.yml firewall_ssh_port?"),
    ("group_vars/all.yml", SETTING, "group_vars/all.yml"),
    ("group_vars/zone.yml", SETTING, "zone.yml zones"),
    ("group_vars/east.yml", SETTING, "/east.yml region_east"),
    ("group_vars/zones.yml", "app_replicas: 4", "app_replicas /hosts zones.yml"),
    ("group_vars/zones.yaml", SETTING, "zones.yaml zones.yml"),
    ("group_vars/operations.yml", "edge_maxconn: 9", "edge_maxconn zones"),
    ("host_vars/A1.yml", SETTING, "A1.yml a1"),
    ("hostvars/a1", SETTING, "hostvars host_vars"),
    ("settings.txt", SETTING, "settings.txt group_vars/all"),
    ("more1", "[monitor]\nops", "monitor, monitors"),
    ("more2", "[region_west]\nd1 zone=d", "d1 zones"),
    ("more3", "[servers]\n[servers:vars]\nedge_cpus=1", "edge_cpus servers"),
    ("more4", "[all:vars]\nlogs_port=1\nlogs_port=2", "more4 logs_port"),
]
OPTIONS = [("accept_stale_chekout=true", "accept_stale_checkout?"), ("host=a1", "--limit"), ("vars.yml", "@FILE")]


def write(place, files):
    for name, text in files.items():
        (place / name).parent.mkdir(parents=True, exist_ok=True)
        (place / name).write_text(text)
    return place


def warnings(inventory, *options):
    done = playbook("playbooks/ports.yml", "-i", inventory, "--skip-tags=always", *options)
    assert done.returncode == 0, done.stdout + done.stderr
    return [line for line in done.stderr.splitlines() if line.startswith("[WARNING]")]


def test_each_mistake_gets_one_warning_without_its_value(tmp_path):
    write(tmp_path, {"hosts": HOSTS} | {name: text for name, text, _ in MISTAKES})
    found = warnings(tmp_path, *(f"-e{option}" for option, _ in OPTIONS))
    expected = [mistake[-1].split() for mistake in (*MISTAKES, *OPTIONS)]
    assert not [words for words in expected if not any(all(word in line for word in words) for line in found)], found
    assert len(found) == len(expected) and "SECRET" not in str(found), found


def test_an_inventory_from_init_with_other_peoples_variables_gets_no_warning(tmp_path):
    options = {"domain": "kv.example.net", "alerts": "slack", "backups": "s3:host/bucket", "stretched": "9"}
    assert init.main(arguments(tmp_path, ZONES + STANDBY, **options), "init") == 0
    add_vault(tmp_path)
    files = {
        "web": "[web]\nwww app_worker=3",
        "group_vars/README.md": "Ask Anna.",
        "group_vars/later.yml": SETTING,
        "versions.lock.yml": "versions:\n  vars:\n    known:\n    - settings:\n        app_workers: 2",
        "group_vars/all/a.yml": "{cores: 2, app_workers: '{{ cores }}', vault_alerts_slack_url: x}",
        "group_vars/all/b.yml": "{nginx_port: 80, foreign_names: [nginx_*, group_vars/later.yml]}",
        "host_vars/a1.example.net.yml": "{app_workers: 4, ansible_ssh_host: a1}",
    }
    assert warnings(write(tmp_path, files), "-e", "rollout_hosts_at_once=2") == []


@pytest.mark.parametrize("name", ["production", "lab"])
def test_shipped_inventories_get_no_warning(name):
    assert warnings(ROOT / "inventories" / name) == []


@pytest.mark.long
@pytest.mark.parametrize("commit", ["f06a5c5", "78c018f", "76714929", "f1c6e9dd", "5821e37e"])
def test_released_inventories_get_no_warning(commit, tmp_path):
    export(f"{commit}:inventories/production", tmp_path)
    assert warnings(tmp_path) == []


@pytest.mark.long
def test_site_warns_before_it_contacts_a_host(tmp_path):
    twice = "served_network: []\napp_workers: 1\napp_workers: 2"
    write(
        tmp_path / "prod", {"hosts": HOSTS + "ansible_ssh_common_args=-oProxyCommand=false", "group_vars/zones": twice}
    )
    env = {"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", "HOME": str(tmp_path)}
    command = [ROOT / "bin/holdfast-deploy", "site", "-i", "prod"]
    done = subprocess.run(command, cwd=tmp_path, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    before = done.stdout[: done.stdout.index("Check the hosts")]
    assert before.count("WARNING") == 2 and "served_networks" in before and "zones:3" in before, done.stdout


def test_repeated_options_of_ansible_are_named_unless_they_add_up_or_agree(tmp_path):
    options = "-la1 --lim all,localhost -vu anna --user=ben -f5 -f5 -tx -ty -eapp_workers=1 -eapp_tfstate=true".split()
    found = warnings(write(tmp_path, {"hosts": HOSTS}), *options, '-e{"app_workers": 2, "app_tfstate": true}')
    assert sorted(line.partition(" was ")[0].split()[-1] for line in found) == ["--limit", "--user", "app_workers"]


@pytest.mark.parametrize(
    ("name", "limit", "named"),
    [
        ("tokens", "ops", "a1, b1, c1"),
        pytest.param("images", "a1", "ops", marks=pytest.mark.long),
        pytest.param("health", "a1", "localhost", marks=pytest.mark.long),
    ],
)
def test_a_limit_that_skips_a_playbooks_work_is_named(tmp_path, name, limit, named):
    write(tmp_path, {"hosts": HOSTS})
    done = playbook(f"playbooks/{name}.yml", "-i", tmp_path, "--limit", limit, "--skip-tags=all,always")
    assert named in done.stderr.partition("--limit")[2], done.stderr


OTHER_PROGRAMS = {
    "a group made at run time": {
        "group_vars/k8s_cluster/network.yml": "pod_network: 127.80.0.0/16",
        "group_vars/all/cluster.yml": "{bin_dir: /opt/bin, ntp_servers: []}",
        "host_vars/a11.yml": "etcd_member_name: one",
    },
    "other hosts": {
        "cloud": "[monitoring]\nmetrics1 zone=a\n[region_north]\nmetrics1\n[dashboards:children]\nmonitoring",
        "group_vars/zones.yml": "app_replicas: 4",
        "group_vars/all.yml.sample": "kolla_base_distro: debian",
    },
    "a foreign directory": {"group_vars/web/a.yml": SETTING, "group_vars/all.yml": "foreign_names: [group_vars/web]"},
}


@pytest.mark.parametrize("name", OTHER_PROGRAMS)
def test_other_programs_input_gets_no_warning(tmp_path, name):
    assert warnings(write(tmp_path, {"hosts": HOSTS} | OTHER_PROGRAMS[name])) == []


def test_mistakes_in_a_shared_repository_are_named(tmp_path):
    mistakes = {
        "group_vars/zones.yml": "served_networks: [127.77.9.0/24]",
        "playbooks/group_vars/all/kv.yml": SETTING,
        "inventories/host_vars/a1.yml": SETTING,
        "inventories/prod/group_vars/all/typo.yml": "served_network: []",
        "inventories/prod/group_vars/kv.yml": SETTING,
        "inventories/prod/group_vars/operations.yml": "ansible_user: admin",
    }
    others = {"group_vars/all.yml": "nginx_port: 80", "group_vars/web.yml": "app_workers: 9"}
    write(tmp_path, mistakes | others | {"inventories/prod/hosts": f"{HOSTS}ansible_ssh_user=root\n[web]\nwww"})
    found = warnings(tmp_path / "inventories/prod")
    assert [name for name in mistakes if f"{tmp_path}/{name}" not in str(found)] == []
    assert len(found) == len(mistakes), found


def shown_in(page, word):
    """The page's first YAML or INI example that contains `word`."""
    return next(
        block for block in re.findall(r"(?s)```(?:yaml|ini)\n(.*?)```", (ROOT / page).read_text()) if word in block
    )


def test_the_manuals_hosts_and_settings_get_no_warning(tmp_path):
    settings = {
        "acme_directory_url": "certificates",
        "edge_cp_port": "networks",
        "exporters_monitors": "monitoring",
        "firewall_extra_openings": "security",
        "load_balancer_names": "networks",
        "logs_forward_host": "logs",
        "monitoring_receivers": "monitoring",
    }
    files = {f"group_vars/all/{word}.yml": shown_in(f"docs/{page}.md", word) for word, page in settings.items()}
    files |= {
        "hosts": shown_in("inventories/production/README.md", "[region_east]"),
        "standby.yml": yaml.dump(
            {"zones": {"children": yaml.safe_load(shown_in("docs/layout-changes.md", "region_west"))}}
        ),
        "networks.yml": shown_in("docs/networks.md", "private_network"),
    }
    assert warnings(write(tmp_path, files)) == []
