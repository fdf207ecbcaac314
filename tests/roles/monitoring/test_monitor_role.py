"""Role monitoring and playbooks/test_alert.yml end to end, in a sandbox whose only interface is loopback.

The daemons and checkers are Debian's. systemd, dpkg and htpasswd are stubs.
"""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support import ROOT
from tests.support.monitor_host import LOCAL
from tests.support.own_host import PATH, OwnHost
from tests.support.programs import succeeded, write_program

pytestmark = pytest.mark.long
SECRET = "T0-s3cr3t-b9"
SYSTEMCTL = Path(__file__).with_name("systemctl.sh")
HTPASSWD = Path(__file__).with_name("htpasswd.sh")
PASSWORD = "p" * 16
CERTIFICATES = Path(__file__).with_name("certificates.sh")
SINK = "from tests.support.alert_sink import Sink; import sys; print(Sink().url, flush=True); sys.stdin.read()"
UNITS = ("prometheus-blackbox-exporter", "prometheus-alertmanager", "prometheus")
PLAY = """
- hosts: monitors
  gather_facts: false
  tasks:
    - ansible.builtin.include_role: {name: monitoring, tasks_from: "{{ entry | default('main') }}"}
"""


class Host(OwnHost):
    def __init__(self, place):
        super().__init__(place)
        with (self.etc / "passwd").open("a") as users:
            users.write("prometheus:x:0:0::/run:/bin/false\n")
        (self.etc / "prometheus").mkdir(exist_ok=True)
        (place / "bin").mkdir()
        write_program(place / "bin/systemctl", SYSTEMCTL.read_text())
        write_program(place / "bin/journalctl", "#!/bin/sh\ncat /run/$2.log\n")
        write_program(place / "bin/dpkg-query", "#!/bin/sh\necho installed installed installed installed installed\n")
        write_program(place / "bin/htpasswd", HTPASSWD.read_text())
        shares = ":".join([*(f"{ROOT}/.venv/debian/{unit}/usr/share" for unit in UNITS[1:]), "/usr/share"])
        succeeded(self.run("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={shares}", "/usr/share"))
        succeeded(self.run(CERTIFICATES, "/etc/holdfast/exporters"))
        (place / "group_vars").symlink_to(ROOT / "playbooks/group_vars")
        (place / "role.yml").write_text(PLAY)
        self.sink = self.start(
            sys.executable, "-c", SINK, stdin=subprocess.PIPE, env={"PYTHONPATH": str(ROOT), "PATH": PATH}
        )
        self.url = self.sink.stdout.readline().strip()

    def close(self):
        for unit in UNITS:
            self.run(self.place / "bin/systemctl", "stop", unit)
        self.sink.communicate()
        super().close()

    def ansible(self, playbook, *arguments, critical="/fine", **given):
        """Return (exit code, output, systemctl calls). https_proxy points at a closed port, so any use of it fails."""
        variables = LOCAL | {
            "ansible_host": "127.0.0.1",
            "vault_monitoring_password": PASSWORD,
            "monitoring_receivers": [
                {"name": name, "slack_configs": [{"api_url": f"{self.url}{path}/{SECRET}"}]}
                for name, path in (("critical", critical), ("warning", "/fine"))
            ],
            "monitoring_heartbeat_url": f"{self.url}/beat",
            "monitoring_hosts": [
                {"name": "m1", "address": "127.0.0.1", "region": "east", "zone": "a", "containers": [], "nodes": []}
            ],
            "monitoring_tls": [],
            "monitoring_health_image": "",
        }
        groups = {name: {"hosts": {"m1": variables | given}} for name in ("zones", "operations", "monitors")}
        (self.place / "hosts.json").write_text(json.dumps(groups))
        env = {
            name: value
            for name, value in os.environ.items()
            if not name.lower().endswith("_proxy") and not name.startswith("ANSIBLE_")
        }
        env |= {
            "ANSIBLE_CONFIG": f"{ROOT}/ansible.cfg",
            "PATH": f"{self.place}/bin:{PATH}",
            "https_proxy": "http://127.0.0.1:1",
        }
        done = self.run(ROOT / ".venv/bin/ansible-playbook", "-i", "hosts.json", playbook, *arguments, env=env)
        assert SECRET not in done.stdout + done.stderr and PASSWORD not in done.stdout + done.stderr
        return (
            done.returncode,
            done.stdout + done.stderr,
            self.run("sh", "-c", "cat /run/calls; rm -f /run/calls").stdout.splitlines(),
        )


@pytest.fixture(scope="module")
def host(tmp_path_factory):
    made = Host(tmp_path_factory.mktemp("monitor"))
    try:
        code, output, calls = made.ansible("role.yml", "--check", "--diff")
        assert (code, calls) == (0, []) and not (made.etc / "holdfast/monitoring").exists(), output
        code, output, _ = made.ansible("role.yml", "--diff")
        assert code == 0, output
        yield made
    finally:
        made.close()


def test_a_second_run_changes_nothing(host):
    code, output, calls = host.ansible("role.yml")
    assert (code, calls) == (0, []) and "changed=0" in output, output


def test_a_new_ca_restarts_alertmanager_alone(host):
    succeeded(host.run(CERTIFICATES, "/etc/holdfast/exporters"))
    code, output, calls = host.ansible("role.yml", entry="run")
    assert (code, calls) == (0, ["restart prometheus-alertmanager"]), output


def test_the_playbook_explains_a_go_template_without_unsafe(host):
    receivers = [{"name": "critical", "slack_configs": [{"api_url": f"{host.url}/{SECRET}", "title": "{{ .Status }}"}]}]
    code, output, _ = host.ansible(ROOT / "playbooks/monitoring.yml", monitoring_receivers=receivers)
    assert code == 2 and "!unsafe" in output and "changed=0" in output, output


def test_with_monitoring_off_the_playbook_touches_no_host(host):
    code, output, _ = host.ansible(ROOT / "playbooks/monitoring.yml", monitoring_wanted=False, zone="a", region="east")
    assert code == 0 and " ok=0 " in output, output


def test_with_monitoring_off_a_whole_deployment_still_installs_the_inspection(host):
    given = {"monitoring_wanted": False, "zone": "a", "region": "east", "preflight_passed": True}
    code, output, _ = host.ansible(ROOT / "playbooks/monitoring.yml", "--check", **given)
    assert code == 0 and set(re.findall(r"TASK \[(.*?)(?: : .*)?\]", output)) == {"inspection"}, output


def test_the_error_of_htpasswd_is_shown(host):
    code, output, _ = host.ansible("role.yml", monitoring_username="a:b")
    assert code == 2 and "illegal character" in output, output


@pytest.mark.parametrize(
    "given", [{"monitoring_wanted": False}, {"monitoring_receivers": []}, {"critical": "/not-deployed"}]
)
def test_the_test_alert_fails_without_deployed_receivers(host, given):
    code, output, _ = host.ansible(ROOT / "playbooks/test_alert.yml", **given)
    assert code == 2 and "holdfast-deploy " in output and "delivered" not in output, output


def test_the_test_alert_reports_each_receiver_and_sets_the_exit_code(host):
    code, output, _ = host.ansible(ROOT / "playbooks/test_alert.yml", "-vvv")
    assert code == 0 and all(f"{name}: delivered" in output for name in ("critical", "warning", "heartbeat")), output
    code, output, calls = host.ansible("role.yml", critical="/403")
    assert (code, calls) == (0, [f"reload {unit}" for unit in UNITS]), output
    code, output, _ = host.ansible(ROOT / "playbooks/test_alert.yml", critical="/403")
    assert code == 2 and "critical: NOT delivered" in output and "403" in output and "warning: delivered" in output, (
        output
    )
