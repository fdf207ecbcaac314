"""runbooks/restore_node.yml restores a node that lost its data, while clients use every edge.

Acknowledged writes are read back through another edge afterwards. The node's guard is polled throughout, to see when it
votes.
"""

import contextlib
import json
import threading
import time
import uuid
from collections.abc import Iterator

import pytest

from tests.support.lab.backed_up import ACCESS, write_and_back_up
from tests.support.lab.clients import play, wait_until_ready
from tests.support.lab.regions import EVIDENCE, region_status, runbook
from tests.support.lab.rotations import killed
from tests.support.lab.scripts import script_command
from tests.support.lab.verified import wait_until_verified
from tests.support.lab.watched import no_new_alerts
from tests.support.waiting import wait_on_lab

NODE = {"host": "lab-a1", "node": "db_g1", "confirm": "db_g1"}
DATA = "/srv/holdfast/redis"


class Writer(threading.Thread):
    """Writes through one edge, twenty times a second, and notes when each write was acknowledged."""

    def __init__(self, lab, edge, mode) -> None:
        super().__init__(daemon=True)
        self.lab, self.edge, self.mode, self.stopping = lab, edge, mode, threading.Event()
        self.acknowledged: dict[str, float] = {}
        self.failed: list[str] = []

    def run(self) -> None:
        client = self.lab.client()
        while not self.stopping.wait(0.05):
            key = f"restore-{uuid.uuid4()}"
            try:
                response = client.post(f"{self.edge[self.mode]}/write/{key}", data="x", timeout=10)
            except OSError as error:
                self.failed.append(repr(error))
                continue
            if response.status_code == 200:
                self.acknowledged[key] = time.time()
            else:
                self.failed.append(response.text)


class Writers:
    def __init__(self, lab) -> None:
        self.lab, self.all = lab, [Writer(lab, edge, mode) for edge in lab.edges for mode in ("cp", "ap")]

    def lost(self, unreplicated: tuple[float, float] = (0, 0)) -> list[tuple[str, str]]:
        """Return the acknowledged writes that cannot be read through another edge.

        Ignores zone a's AP writes in the time range `unreplicated`, because only the lost node had them.
        """
        missing, client = [], self.lab.client()
        for writer in self.all:
            [other, *_] = [edge for edge in self.lab.edges if edge["zone"] != writer.edge["zone"]]
            for key, at in writer.acknowledged.items():
                if writer.mode == "ap" and writer.edge["zone"] == "a" and unreplicated[0] <= at <= unreplicated[1]:
                    continue
                if client.get(f"{other[writer.mode]}/read/{key}", timeout=10).status_code != 200:
                    missing.append((writer.mode, key))
        return missing


@contextlib.contextmanager
def writing(lab) -> Iterator[Writers]:
    """Write through every edge in both modes during the block.

    Up to 5% of writes may fail, as some are in flight when the node stops.
    """
    wait_until_ready(lab)
    writers = Writers(lab)
    for writer in writers.all:
        writer.start()
    time.sleep(2)
    try:
        yield writers
    finally:
        for writer in writers.all:
            writer.stopping.set()
        for writer in writers.all:
            writer.join(timeout=30)
    for writer in writers.all:
        print(
            writer.edge["zone"],
            writer.mode,
            len(writer.acknowledged),
            "acknowledged,",
            len(writer.failed),
            "failed",
            writer.failed[:2],
        )
        assert len(writer.acknowledged) > 50 and len(writer.failed) <= len(writer.acknowledged) // 20


@contextlib.contextmanager
def guard_states(host) -> Iterator[list[str]]:
    """Record the node's guard states during the block, without consecutive duplicates. The list is filled on exit."""
    states: list[str] = []
    host.check_output(
        f"touch /run/looking && (nohup setsid {script_command('poll_guard.sh')} > /dev/null 2>&1 < /dev/null &)"
    )
    try:
        time.sleep(1)
        yield states
    finally:
        host.check_output("rm /run/looking")
        time.sleep(1)
        for line in host.check_output("cat /run/looked").splitlines():
            states += [line] if states[-1:] != [line] else []


def host_state(host) -> str:
    """The host's data directory listing and container start times, for detecting changes."""
    since = "docker ps --quiet | xargs docker inspect --format '{{.Name}} {{.State.StartedAt}}' | sort"
    return host.check_output(f"ls -A {DATA} {DATA}/.restore 2> /dev/null; {since}")


def data_directories(host) -> list[str]:
    return host.check_output(f"ls -A {DATA}").split()


def state(lab) -> str:
    return region_status(lab, "lab-b1")["nodes"]["db_g1"].get("state", "")


@pytest.fixture(scope="module")
def backed_up(lab):
    write_and_back_up(lab)


@pytest.fixture
def host(lab, backed_up):
    """The host of the node to restore. Afterwards, removes the old data directories that restores set aside."""
    node_host = lab.host("lab-a1")
    yield node_host
    node_host.check_output(f"rm -rf {DATA}/db_g1.before-*")


def test_a_lost_node_comes_back_from_its_newest_backup_and_no_acknowledged_write_is_lost(lab, host):
    with writing(lab) as writers, guard_states(host) as states:
        host.check_output("systemctl start holdfast-backup@db_g1")
        time.sleep(1)
        lost_at = time.time()
        host.check_output(f"docker stop db_g1 && rm -rf {DATA}/db_g1 && docker start db_g1")
        stopped_at = time.time()
        done, record = runbook("restore_node", to="newest", **NODE)
        assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]
        time.sleep(2)
    assert record["facts"]["restored"]["source"] == "host" and record["facts"]["restored"]["bytes"] > 0
    print(states)
    assert states[0] == "member" and [one for one in states if one in ("recovering", "member")] == [
        "member",
        "recovering",
        "member",
    ]
    assert writers.lost((lost_at - 1, stopped_at)) == []
    assert state(lab) == "member" and [name for name in data_directories(host) if ".before-" in name] == []


def test_emptied_node_is_refilled_from_the_others_and_undo_restores_its_old_data(lab, host):
    with writing(lab) as writers, guard_states(host) as states:
        stopped_at = time.time()
        done, record = runbook("restore_node", to="nothing", **NODE)
        assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]
        refilled_at = time.time()
    assert states[0] == states[-1] == "member" and [one for one in states if one in ("recovering", "member")] == [
        "member",
        "recovering",
        "member",
    ], states
    assert writers.lost((stopped_at, refilled_at)) == []
    [before] = [name for name in data_directories(host) if ".before-" in name]
    run = before.removeprefix("db_g1.before-")
    assert (EVIDENCE / run / "record.json").exists()
    key = f"after-{uuid.uuid4()}"
    lab.client().post(f"{lab.edges[1]['cp']}/write/{key}", data="1", timeout=5).raise_for_status()
    with guard_states(host) as states:
        done, record = runbook("restore_node", undo=run, **NODE)
        assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]
    assert [one for one in states if one in ("recovering", "member")] == ["member", "recovering", "member"], states
    assert host.check_output(f"docker exec db_g1 redis-cli --raw hget cp:{key} v") == "1"
    [now] = [name for name in data_directories(host) if ".before-" in name]
    assert now != before
    listed = play("playbooks/leftovers.yml")
    name = f"lab-a1 directory {DATA}/{now}"
    assert listed.returncode == 0 and f"{name}: data of db_g1, kept by run" in listed.stdout, listed.stdout[-3000:]
    gone = play("playbooks/leftovers.yml", variables={"remove": [name]})
    assert gone.returncode == 0 and now not in data_directories(host), gone.stdout[-3000:]
    assert play("playbooks/leftovers.yml", variables={"remove": [f"lab-a1 directory {DATA}/db_g1"]}).returncode != 0
    assert state(lab) == "member"


def test_restore_from_the_repository_raises_no_alert(lab, host):
    with no_new_alerts(lab):
        done, record = runbook("restore_node", to="newest", restore_from="repository", **NODE)
    assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]
    assert record["facts"]["restored"]["source"] == "repository" and state(lab) == "member"
    assert host.check_output(f"ls -A {DATA}/.restore") == ""


def test_killed_restore_succeeds_when_rerun(lab, host):
    killed("restore_node", at="Swap the data directories", to="newest", **NODE)
    done, record = runbook("restore_node", to="newest", **NODE)
    assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-5000:]
    assert state(lab) == "member"


def test_check_mode_changes_nothing(host):
    before = host_state(host)
    done, _ = runbook("restore_node", "--check", to="newest", **NODE)
    assert done.returncode == 0, done.stdout[-5000:]
    assert host_state(host) == before


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"to": "2020-01-01T00:00:00Z"}, "is before the first"),
        ({"to": "2090-01-01T00:00:00Z"}, "is in the future"),
        ({"to": "2090-01-01T00:00:00Z", "restore_from": "repository"}, "is after the newest backup"),
        ({"to": "yesterday"}, "-e to='yesterday'"),
        ({"to": "newest", "node": "db_g2"}, "node is db_g2; lab-a1 has db_g1"),
        ({"to": "newest", "host": "lab-z9"}, "host is 'lab-z9'"),
        ({"to": "nothing", "host": "lab-dr1"}, "runbooks/dr_follow.yml"),
        ({"undo": "never"}, "db_g1.before-never is missing"),
        ({"to": "newest", "confirm": "db_g3"}, "'db_g3' is not 'db_g1'"),
    ],
)
def test_invalid_restore_is_refused_before_any_change(host, arguments, message):
    before = host_state(host)
    done, record = runbook("restore_node", **NODE | arguments)
    assert done.returncode != 0 and message in " ".join(done.stdout.split()), done.stdout[-3000:]
    # a wrong argument is refused before a record exists
    assert record.get("verdict", "failed") == "failed" and host_state(host) == before


def test_a_wrong_password_of_the_repository_is_refused(host):
    before = host_state(host)
    host.check_output(f"cp -a {ACCESS}/password /run/password && printf wrong > {ACCESS}/password")
    try:
        done, _ = runbook("restore_node", to="newest", restore_from="repository", **NODE)
    finally:
        host.check_output(f"mv /run/password {ACCESS}/password")
    assert done.returncode != 0 and "the repository's password on this host is wrong" in " ".join(
        done.stdout.split()
    ), done.stdout[-3000:]
    assert host_state(host) == before


def test_concurrent_restore_of_the_same_node_is_refused(host):
    host.check_output(f"mkdir -p {DATA}/.restore && touch {DATA}/.restore/.db_g1.restore.lock")
    before = host_state(host)
    host.check_output(
        f"(nohup flock --no-fork {DATA}/.restore/.db_g1.restore.lock sleep 300 > /dev/null 2>&1 < /dev/null & echo $! "
        "> /run/restoring)"
    )
    try:
        done, _ = runbook("restore_node", to="newest", **NODE)
    finally:
        host.check_output(f"kill $(cat /run/restoring) && rm {DATA}/.restore/.db_g1.restore.lock")
    assert done.returncode != 0 and "another restore of db_g1 is running" in " ".join(done.stdout.split()), done.stdout[
        -3000:
    ]
    assert host_state(host) == before.replace("\n.db_g1.restore.lock", "")


def test_restore_is_refused_if_the_other_nodes_have_no_quorum(lab, host):
    before, other = host_state(host), lab.host("lab-b1")
    other.check_output("docker stop db_g2")
    try:
        done, _ = runbook("restore_node", to="newest", **NODE)
    finally:
        other.check_output("docker start db_g2")
    assert done.returncode != 0 and "Without db_g1 the region has no quorum" in " ".join(done.stdout.split())
    assert host_state(host) == before
    wait_on_lab(
        "db_g2 votes again", lambda: region_status(lab, "lab-c1")["nodes"]["db_g2"].get("state") == "member", 60
    )


def test_region_is_healthy_after_all_restores(lab, backed_up):
    """Every node votes in the same membership epoch, and every zone serves both modes."""
    wait_until_ready(lab)
    wait_until_verified(lab)  # the epochs differ while the node that the previous test restarted is verified
    nodes = region_status(lab, "lab-b1")["nodes"]
    assert {node["state"] for node in nodes.values()} == {"member"} and len(
        {node["membership_epoch"] for node in nodes.values()}
    ) == 1, json.dumps(nodes)
