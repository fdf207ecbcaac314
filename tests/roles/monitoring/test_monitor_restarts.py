"""When the role restarts or reloads a real Alertmanager, and that it is running afterwards."""

import os
import socket

import pytest
import yaml

from tests.support import ROOT
from tests.support.host_variables import resolve
from tests.support.local_servers import free_port
from tests.support.monitor_host import ROLE, Alertmanager, install
from tests.support.role_modules import load

daemon = load("monitoring", "monitoring_daemon")
CONFIG = "{route: {receiver: NAME}, receivers: [{name: NAME}]}"


@pytest.fixture
def alertmanager(tmp_path, monkeypatch):
    """An Alertmanager whose peer hangs, so that it starts slowly and handles no signals in the meantime."""
    monkeypatch.setenv("PATH", install(tmp_path))
    (tmp_path / "alertmanager.yml").write_text(CONFIG.replace("NAME", "first"))
    (tmp_path / "ca.pem").write_text("old")
    with socket.create_server(("127.0.0.1", 0)) as peer:
        cluster = [
            f"--cluster.listen-address=127.0.0.1:{free_port()}",
            f"--cluster.peer=127.0.0.1:{peer.getsockname()[1]}",
        ]
        made = Alertmanager(tmp_path, *cluster, "--cluster.tcp-timeout=300ms")
        yield made
        made.systemctl("stop")


def apply(alertmanager):
    place = alertmanager.place
    return daemon.apply("alertmanager", [f"{place}/ca.pem"], [f"{place}/*.yml"], place / "applied", alertmanager.ready)


def test_a_new_ca_restarts_alertmanager_and_a_new_config_reloads_it(alertmanager):
    assert apply(alertmanager) == "restart" and alertmanager.ready.page("")
    pid = alertmanager.pid
    assert apply(alertmanager) == ""
    (alertmanager.place / "alertmanager.yml").write_text(CONFIG.replace("NAME", "second"))
    assert apply(alertmanager) == "reload" and alertmanager.pid == pid
    (alertmanager.place / "ca.pem").write_text("new")
    assert apply(alertmanager) == "restart" and alertmanager.pid != pid


def test_a_rewritten_file_counts_as_changed_but_one_restored_from_an_image_does_not(tmp_path):
    file = tmp_path / "options"
    file.write_text("same")

    def modified_at(seconds):
        os.utime(file, (seconds, seconds))
        return daemon.fingerprint([str(file)])

    assert modified_at(1000.75) == modified_at(1000) != modified_at(1001)


def test_a_reload_does_not_kill_an_alertmanager_that_is_still_starting(alertmanager):
    apply(alertmanager)
    (alertmanager.place / "alertmanager.yml").write_text(CONFIG.replace("NAME", "second"))
    alertmanager.systemctl("restart")
    assert apply(alertmanager) == "reload"
    assert alertmanager.api.json("/api/v2/receivers") == [{"name": "second"}]


def test_a_daemon_that_does_not_come_up_fails_the_run_and_is_tried_again(alertmanager):
    options = (alertmanager.place / "options").read_text()
    (alertmanager.place / "options").write_text("--no-such-option")
    with pytest.raises(daemon.Failed):
        apply(alertmanager)
    (alertmanager.place / "options").write_text(options)
    assert apply(alertmanager) == "restart"


def test_a_rotation_restarts_alertmanager_after_its_new_ca_is_written(tmp_path):
    hosts = resolve(ROOT / "inventories/lab", "pki_roles", tmp_path / "playbooks")
    run = {"role": "monitoring", "tasks_from": "run"}
    assert {name for name, host in hosts.items() if run in host["pki_roles"]} == {"lab-ops1", "lab-dr1"}
    assert hosts["lab-ops1"]["pki_roles"].index(run) > hosts["lab-ops1"]["pki_roles"].index({"role": "exporters"})
    startup = {
        one["unit"]: one["startup"]
        for one in yaml.safe_load((ROLE / "vars/main.yml").read_text())["__monitoring_daemons"]
    }
    cluster = yaml.safe_load((ROLE / "templates/cluster.yml.j2").read_text())
    assert cluster["tls_client_config"]["ca_file"] in startup["prometheus-alertmanager"]
