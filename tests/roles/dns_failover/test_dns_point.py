"""When the role refuses a DNS switch, the suggested fix works. gdnsd and the DNS queries are stubs."""

import json
import re
import shutil
from pathlib import Path

import pytest

from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.programs import write_program

ASK = Path(__file__).with_name("fake_ask.py")
INVENTORY = {
    "dns_failover_domain": "kv.example",
    "dns_failover_regions": {
        region: [{"zone": region, "address": f"192.0.2.{n}"}] for n, region in enumerate(("east", "west"), 1)
    },
    "dns_failover_initial_region": "east",
    "dns_failover_bind_address": "{{ inventory_hostname }}",
    "dns_failover_name_servers": [{"name": f"{name}.kv.example", "address": name} for name in ("one", "two")],
    "dns_failover_ca_file": "/dev/null",
    "ansible_connection": "local",
    "ansible_python_interpreter": "{{ ansible_playbook_python }}",
}
PLAY = """
- hosts: all
  gather_facts: false
  any_errors_fatal: true
  environment: {FAKED: "{{ inventory_dir }}", PATH: "{{ inventory_dir }}/bin:{{ lookup('env', 'PATH') }}"}
  vars: {dns_failover_region: west, dns_failover_epoch: "{{ 2 | int }}"}
  tasks:
    - ansible.builtin.import_role: {name: dns_failover, tasks_from: point}
"""


class Servers:
    """Two name servers that both serve region east at epoch 1."""

    def __init__(self, place):
        self.place = place
        role = place / "roles/dns_failover"
        shutil.copytree(ROOT / "roles/dns_failover", role)
        (role / "action_plugins/dns_failover_ask.py").unlink()
        (role / "library/dns_failover_ask.py").write_text(ASK.read_text())
        module = role / "library/dns_failover_serve.py"
        text = module.read_text().replace('"/etc/gdnsd"', 'os.path.expandvars("$FAKED/$ME/gdnsd")')
        module.write_text(text.replace('"/etc/holdfast/dns_failover"', 'os.path.expandvars("$FAKED/$ME/held")'))
        (place / "bin").mkdir()
        for name, script in {
            "gdnsd": "true",
            "gdnsdctl": f"! [ -e {place}/$ME/stuck ]",
            "systemctl": "echo active",
        }.items():
            write_program(place / "bin" / name, f"#!/bin/sh\n{script}\n")
        hosts = {"all": {"vars": INVENTORY, "hosts": {"one": {}, "two": {}}}}
        (place / "hosts.json").write_text(json.dumps(hosts))
        (place / "play.yml").write_text(PLAY.replace("{FAKED", '{ME: "{{ inventory_hostname }}", FAKED'))
        for name in ("one", "two"):
            (place / name / "gdnsd/zones").mkdir(parents=True)
            (place / name / "held").mkdir()
            self.set_state(name, "east", 1)

    def set_state(self, name, region, epoch):
        (self.place / name / "held/state.json").write_text(json.dumps({"region": region, "epoch": epoch}))
        (self.place / name / "gdnsd/zones/kv.example").write_text(f'epoch 3 TXT "{region} {epoch}"\n')

    def state(self, name):
        return tuple(json.loads((self.place / name / "held/state.json").read_text()).values())

    def move(self, *arguments, strategy="linear"):
        done = playbook("-i", self.place / "hosts.json", self.place / "play.yml", *arguments, ANSIBLE_STRATEGY=strategy)
        return done.returncode, " ".join(done.stdout.split())


@pytest.fixture
def servers(tmp_path):
    return Servers(tmp_path)


def test_a_stale_epoch_error_suggests_an_argument_that_works(servers):
    servers.set_state("one", "east", 1000)
    code, output = servers.move()
    assert code != 0 and "Epoch 2 is below 1000" in output, output
    assert "one region east, epoch 1000" in output and servers.state("one") == ("east", 1000), output
    servers.set_state("two", "east", 1000)  # bring the second server up to date, as playbooks/names.yml would
    assert servers.move()[0] != 0, "a rerun without the suggested argument must still be refused"
    [argument] = set(re.findall(r"the same runbook with -e (\w+=\d+)", output))
    assert servers.move("-e", argument)[0] == 0
    assert servers.state("one") == servers.state("two") == ("west", 1001)


def test_the_suggested_epoch_exceeds_that_of_every_server(servers):
    servers.set_state("one", "east", 7)
    servers.set_state("two", "east", 9)
    _, output = servers.move()
    assert set(re.findall(r"-e dns_failover_epoch=(\d+)", output)) == {"10"}, output


@pytest.mark.parametrize("strategy", ["linear", "mitogen_linear"])
def test_a_rerun_succeeds_after_a_failing_server_is_fixed(servers, strategy):
    """Covers both strategies, because each locates module_utils differently."""
    (servers.place / "one/stuck").touch()
    code, output = servers.move(strategy=strategy)
    assert code != 0 and "rolled back" in output, output
    assert "run playbooks/names.yml" in output and "dns_failover_epoch=" not in output, output
    (servers.place / "one/stuck").unlink()
    assert servers.move(strategy=strategy)[0] == 0
    assert servers.state("one") == servers.state("two") == ("west", 2)
