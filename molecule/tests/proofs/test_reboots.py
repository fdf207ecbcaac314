"""What happens to a host without a runbook: a reboot, a power cut, a late clock or node, an automatic update."""

import json
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.support import ROOT
from tests.support.lab.clients import wait_until_ready
from tests.support.lab.measured import measured
from tests.support.programs import succeeded
from tests.support.waiting import wait_on_lab

HOST, ZONES = "lab-c1", {"lab-a1": "db_g1", "lab-b1": "db_g2", "lab-c1": "db_g3"}
APT = "DEBIAN_FRONTEND=noninteractive apt-get --yes --no-install-recommends"


def docker(*arguments):
    return succeeded(subprocess.run(["docker", *arguments], capture_output=True, text=True)).stdout.strip()


def on(host, command):
    return docker("exec", host, "sh", "-c", command)


def in_all_zones(command):
    with ThreadPoolExecutor() as pool:
        return list(pool.map(lambda host: on(host, command.replace("NODE", ZONES[host])), ZONES))


def state(unit):
    return on(HOST, f"systemctl is-active {unit} || true")


def wait_for_boot():
    wait_on_lab("Docker has started the containers", lambda: state("holdfast-drain") == "active", 180)


def reboot():
    """A container exits where a server would reboot."""
    docker("exec", "--detach", HOST, "reboot")
    docker("wait", HOST)
    docker("start", HOST)


def test_a_reboot_fails_no_request_and_starts_only_what_was_running(lab, tmp_path):
    listing = (
        "docker inspect --format '{{.Name}} {{.State.Running}} {{.HostConfig.RestartPolicy.Name}}' $(docker ps -aq)"
    )
    wait_until_ready(lab)
    on(HOST, "docker stop app_ap_2")
    before = on(HOST, listing)
    with measured(lab, tmp_path, figure="a plain `reboot` of a zone's host"):
        began = time.monotonic()
        reboot()
        print(f"RESULT the shutdown took {time.monotonic() - began:.0f} s")
        wait_for_boot()
        wait_until_ready(lab)
    after = on(HOST, listing)
    on(HOST, "docker start app_ap_2")
    assert after == before


def test_updating_docker_in_all_zones_at_once_restarts_no_container(lab, tmp_path):
    processes = "docker inspect --format '{{.State.Pid}}' $(docker ps -q) && pidof dockerd"
    before, containerd = in_all_zones(processes), on(HOST, "pidof containerd")
    with measured(lab, tmp_path):
        in_all_zones(f"{APT} reinstall docker.io containerd runc && systemctl restart holdfast-drain")
    assert in_all_zones(processes) == before and on(HOST, "pidof containerd") != containerd


def test_logs_are_readable_after_a_power_cut(lab):
    """A killed container keeps its page cache, so the test adds the damage."""
    logs = [on(HOST, "docker inspect --format '{{.LogPath}}' db_g3"), "/var/log/holdfast/audit.jsonl"]
    root = Path(f"/proc/{docker('inspect', '--format', '{{.State.Pid}}', HOST)}/root")
    starts = "docker logs db_g3 | grep -c 'Ready to accept'"
    before = int(on(HOST, starts))
    with (root / logs[0][1:]).open("ab") as container, (root / logs[1][1:]).open("ab") as audit:
        subprocess.run(["sh", ROOT / "cli/holdfast_cli/lab/power-off.sh", HOST], check=True)
        docker("wait", HOST)
        for log in (container, audit):
            log.write(b'{"log":"torn' + bytes(3000))
    docker("start", HOST)
    wait_for_boot()
    wait_until_ready(lab)
    on(HOST, "docker logs --tail 200 db_g3")
    wait_on_lab("the node's log shows its new start", lambda: int(on(HOST, starts)) > before, 60)
    assert all(json.loads(line) for line in on(HOST, f"cat {logs[1]}").splitlines())
    assert on(HOST, "journalctl --unit holdfast-boot --invocation 0 | grep -c 'damaged bytes'") == "2"


def test_instances_outlast_nodes_that_start_late(lab):
    in_all_zones("docker stop NODE")
    try:
        on(HOST, "docker restart --time 0 app_cp_1")
        restarts = "docker inspect --format '{{.RestartCount}}' app_cp_1"
        wait_on_lab("the instance has given up twice", lambda: int(on(HOST, restarts)) >= 2, 120)
    finally:
        in_all_zones("docker start NODE")
    probe = r"exec 3<>/dev/tcp/127.0.0.1/8000 && printf 'GET /health HTTP/1.0\r\n\r\n' >&3 && head -n 1 <&3"
    wait_on_lab(
        "the instance is ready", lambda: " 200 " in on(HOST, f'docker exec app_cp_1 bash -c "{probe}" || true'), 120
    )
    wait_until_ready(lab)


@pytest.fixture
def start_time_server():
    """Installs chrony, with one source on loopback. With -x it leaves the clock alone, which is this machine's."""
    on(HOST, f"systemctl mask chrony && {APT} install chrony")
    on(HOST, "echo DAEMON_OPTS=-x > /etc/default/chrony")
    on(HOST, "echo 'server 127.0.0.2 port 1123 minpoll -2 maxpoll -2' > /etc/chrony/chrony.conf")
    on(HOST, "systemctl unmask chrony && systemctl enable chrony")
    server = (
        "chronyd -x 'port 1123' 'local stratum 1' 'allow 127' 'cmdport 0' 'bindcmdaddress /' 'pidfile /run/source.pid'"
    )
    yield lambda: on(HOST, server)
    on(HOST, f"{APT} purge chrony")


def test_nodes_wait_for_the_clock_but_not_for_ever(lab, start_time_server):
    def tries():
        return int(on(HOST, "journalctl --unit holdfast-boot --invocation 0 | grep -c try: || true"))

    reboot()
    wait_on_lab("the host waits for the clock", lambda: state("holdfast-boot") == "activating" and tries() >= 2, 120)
    assert state("docker") == "inactive"
    start_time_server()
    wait_for_boot()
    assert tries() < 30
    reboot()
    wait_for_boot()
    assert tries() == 30
    wait_until_ready(lab)
