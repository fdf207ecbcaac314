"""Images with security updates are noticed, and `holdfast-deploy upkeep` replaces them without failing a request.

The tests build on each other. Each can be repeated alone once the earlier ones have passed.
"""

import re
import shlex
import subprocess

import yaml

from tests.support import ROOT
from tests.support.lab.backed_up import back_up, with_nodes
from tests.support.lab.clients import USERS_ENVIRONMENT, play, wait_until_ready
from tests.support.lab.regions import runbook
from tests.support.lab.rotations import load
from tests.support.lab.watched import query
from tests.support.waiting import wait_on_lab

BUILDS, LOCK, BEFORE = "lab-ops1", ROOT / ".lab/images.lock.yml", ROOT / ".lab/outdated-images.yml"
IMAGES = ("app", "edge", "redis_node")
#: Lowers the OpenSSL version in an image's package database, as if Debian had released an update since the build.
OUTDATE = "sed -i '/^Package: libssl3t64/,/^Version:/s/^Version:.*/Version: 3.5.0-1/' /var/lib/dpkg/status"
METRICS, STATE = "/var/lib/prometheus/node-exporter/holdfast_updates.prom", "/var/lib/holdfast/updates/state.json"


def locked(file=LOCK) -> dict[str, str]:
    return {name: image for name, image in yaml.safe_load(file.read_text()).items() if name in IMAGES}


def deploy(*arguments: str) -> subprocess.CompletedProcess[str]:
    command = [ROOT / ".venv/bin/python", ROOT / "bin/holdfast-deploy", *arguments, "-i", "inventories/lab"]
    done = subprocess.run(
        command, cwd=ROOT, env=USERS_ENVIRONMENT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    )
    (ROOT / f".lab/log/proof-{arguments[0]}.log").write_text(done.stdout)
    return done


def outdated(host) -> set[str]:
    """The images that the host's update check reports as outdated, when run in its systemd sandbox."""
    host.check_output(
        "systemctl start holdfast-updates || { journalctl -u holdfast-updates -n 30 --no-pager >&2; exit 1; }"
    )
    return set(re.findall(r'image="(\w+)"', host.check_output(f"cat {METRICS}")))


def raised(lab, alert: str) -> bool:
    """Whether the alert is pending or firing."""
    return any(alert in line for line in query(lab, BUILDS, f'ALERTS{{alertname="{alert}"}}'))


def test_outdated_images_and_a_pending_reboot_raise_their_alerts(lab):
    host, builder, recorded = lab.host("lab-a1"), lab.host(BUILDS), yaml.safe_load(LOCK.read_text())
    assert host.service("holdfast-updates.timer").is_running
    assert BEFORE.exists() or outdated(host) == set(), host.check_output("journalctl -u holdfast-updates -n 30")
    for name in IMAGES:
        user = builder.check_output("docker image inspect --format '{{.Config.User}}' %s", recorded[name])
        repository, file = (
            recorded[name].partition("@")[0],
            f"FROM {recorded[name]}\nUSER 0\nRUN {OUTDATE}\nUSER {user}\n",
        )
        builder.check_output("printf %s | docker build --quiet --tag %s -", file, f"{repository}:outdated")
        pushed = builder.check_output("docker push %s", f"{repository}:outdated")
        recorded[name] = f"{repository}@{re.search(r'digest: (sha256:[0-9a-f]{64})', pushed)[1]}"
    for file in (LOCK, BEFORE):
        file.write_text(yaml.safe_dump(recorded))
    done = play("playbooks/zones.yml")
    assert done.returncode == 0, done.stdout[-5000:]

    host.check_output("touch /run/reboot-required")
    try:
        assert outdated(host) == set(IMAGES)
        backdate = shlex.quote(r's/"(since|reboot|started)": [0-9.]+/"\1": 1000000000/g')
        host.check_output(f"sed -i -E {backdate} {STATE}; systemctl start holdfast-updates")
        wait_on_lab(
            "the alerts are raised", lambda: raised(lab, "ImageUpdatesPending") and raised(lab, "RebootPending"), 120
        )
    finally:
        host.check_output("rm /run/reboot-required")


def test_upkeep_changes_nothing_while_a_node_is_down(lab):
    before = LOCK.read_text()
    lab.host("lab-b1").check_output("docker stop db_g2")
    try:
        done = deploy("upkeep")
    finally:
        lab.host("lab-b1").check_output("docker start db_g2")
    assert done.returncode == 3 and "NodeDown" in done.stdout and "monitoring_receivers" in done.stdout, done.stdout[
        -3000:
    ]
    assert LOCK.read_text() == before


def test_upkeep_replaces_the_images_and_no_request_fails(lab):
    wait_until_ready(lab)
    back_up(lab, with_nodes(lab))  # a backup that failed while a node was down would raise an alert minutes later
    wait_on_lab(
        "only reminders are left",
        lambda: not re.search(r"(WARNING|CRITICAL) (?!Image|Reboot|Upkeep|Drill)", deploy("health").stdout),
        900,
    )
    with load(lab, restarts=1, figure="`holdfast-deploy upkeep`, with all three images outdated"):
        done = deploy("upkeep")
        assert done.returncode == 0, done.stdout[-8000:]
    old, new = locked(BEFORE), locked()
    assert not set(old.values()) & set(new.values())
    for name in (*lab.serving, "lab-dr1"):
        assert set(lab.host(name).check_output("docker ps --no-trunc --format '{{.Image}}'").split()) == set(
            new.values()
        ), name
    for name in ("lab-a1", BUILDS):
        assert lab.host(name).run("docker image inspect %s", old["redis_node"]).rc != 0, (
            "the old Redis image must be removed"
        )
        assert lab.host(name).run("docker image inspect %s", old["app"]).rc == 0, (
            "the old app image must be kept for a rollback"
        )
    for image, pulls in ((old["redis_node"], False), (old["app"], True), (new["redis_node"], True)):
        assert (lab.host(BUILDS).run("docker pull %s", image).rc == 0) == pulls, image
    assert outdated(lab.host("lab-a1")) == set()
    alerts = ("ImageUpdatesPending", "RebootPending", "UpkeepOverdue")
    wait_on_lab("the alerts have resolved", lambda: not any(raised(lab, alert) for alert in alerts), 120)
    assert any("upkeep" in line for line in query(lab, BUILDS, "holdfast_upkeep_last_success_timestamp_seconds"))


def test_an_update_that_was_rolled_back_is_not_rebuilt(lab):
    done, _ = runbook("roll_back", to="previous")
    assert done.returncode == 0 and locked()["app"] == locked(BEFORE)["app"], done.stdout[-5000:]
    before = locked()
    done = deploy("images", "-e", "images_refresh=true")
    assert done.returncode == 0 and locked() == before, done.stdout[-5000:]
    done, _ = runbook("deploy", to=re.search(r"-e to=(\S+)", done.stdout)[1])
    assert done.returncode == 0 and locked()["app"] != before["app"], done.stdout[-5000:]
