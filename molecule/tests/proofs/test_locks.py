"""Three competing `holdfast-client lock` commands and a watcher run through a rollout, a killed zone and a switchover.

The clients have their defaults. The test starts in east, switching there first if necessary, and leaves west active.
The app instances keep a changed log level until the next playbook run.
"""

import contextlib
import subprocess
import sys
import uuid
from concurrent.futures import ThreadPoolExecutor
from threading import Event

from holdfast_client import OutcomeUnknown

from tests.support import ROOT
from tests.support.lab.access import Lab
from tests.support.lab.clients import USERS_ENVIRONMENT, kv_client, play, wait_until_ready
from tests.support.lab.regions import start_hosts, switch_to, west
from tests.support.lab.scripts import SCRIPTS
from tests.support.programs import succeeded
from tests.support.waiting import wait_on_lab


class Workload:
    def __init__(self, lab, urls: str, directory) -> None:
        self.client, self.watcher = kv_client(lab, urls), kv_client(lab, urls, lab.token("read"))
        connection = {"HOLDFAST_URL": urls, "HOLDFAST_TOKEN": lab.token("write"), "HOLDFAST_CA_FILE": lab.ca_file}
        self.environment = USERS_ENVIRONMENT | connection | {"PYTHONPATH": str(ROOT / "client/src")}
        self.directory, self.stopping = directory, Event()
        self.lock, self.key = (f"proof/{uuid.uuid4()}" for _ in range(2))
        self.turns, self.written, self.seen, self.tasks = 0, 0, [], []

    def run(self, *words: str, **environment: str) -> subprocess.CompletedProcess[str]:
        command = [sys.executable, "-m", "holdfast_client", "lock", self.lock, *words]
        env = self.environment | environment
        return subprocess.run(command, cwd=self.directory, env=env, capture_output=True, text=True)

    def compete(self) -> None:
        while not self.stopping.is_set():
            succeeded(self.run("--", "sh", str(SCRIPTS / "lock_turn.sh")))
            self.turns += 1

    def write(self) -> None:
        """Count up by compare-and-set, so that a delayed write cannot take the value backwards."""
        try:
            while not self.stopping.wait(1):
                with contextlib.suppress(OutcomeUnknown):
                    self.written = int(self.client.update(self.key, lambda old: str(int(old or 0) + 1)))
        finally:
            self.client.put(self.key, "last", ttl=3600, idempotent=True)

    def watch(self) -> None:
        for entry in filter(None, self.watcher.watch(self.key, wait=2400)):
            self.seen.append(entry)
            if entry.value == b"last":
                return

    def until(self, what: str, condition) -> None:
        """Wait for `condition`, but fail at once if a client has failed."""
        wait_on_lab(what, lambda: any(task.result() for task in self.tasks if task.done()) or condition(), 120)

    def progresses(self) -> None:
        turns, written = self.turns, self.written
        self.until("three more turns", lambda: self.turns >= turns + 3)
        self.until("the watcher sees a new value", lambda: self.seen and int(self.seen[-1].value) > written)

    @contextlib.contextmanager
    def running(self):
        with ThreadPoolExecutor(5) as pool:
            self.tasks = [pool.submit(task) for task in (self.write, self.watch, *[self.compete] * 3)]
            try:
                self.progresses()
                yield
            finally:
                self.stopping.set()
        for task in self.tasks:
            task.result()

    @contextlib.contextmanager
    def one_long_turn(self):
        """Keep one command running, and two waiting, until the lock has been renewed after the block."""
        hold, holding = self.directory / "hold", self.directory / "holding"
        holding.unlink(missing_ok=True)
        hold.touch()
        try:
            self.until("a command is running", holding.exists)
            yield
            lease = self.client.get(self.lock)
            self.until("a renewal", lambda: self.client.get(self.lock) != lease)
        finally:
            hold.unlink()
        self.progresses()

    def check(self) -> None:
        lines = (self.directory / "turns").read_text().splitlines()
        tokens = sorted({line.split()[1] for line in lines})
        assert lines == [f"{event} {token}" for token in tokens for event in ("start", "end")], "commands overlapped"
        versions, counts = [entry.version for entry in self.seen], [int(entry.value) for entry in self.seen[:-1]]
        assert versions == sorted(set(versions)) and counts == sorted(set(counts)), "the watcher went backwards"
        assert self.seen[-1] == self.client.get(self.key)
        print(f"{len(tokens)} commands took turns; the watcher saw {len(counts)} of {self.written} values")


def roll_out(lab) -> None:
    def log_levels() -> set[str]:
        return {lab.host(name).run("docker exec app_cp_1 printenv LOG_LEVEL").stdout.strip() for name in lab.serving}

    level = next(each for each in ("WARNING", "ERROR", "INFO") if each not in log_levels())
    succeeded(play("playbooks/zones.yml", "--tags=app", variables={"app_log_level": level}))
    assert log_levels() == {level}


def test_commands_never_overlap_and_a_watcher_never_goes_backwards(lab, tmp_path):
    if lab.edges[0]["region"] != "east":  # west has only one zone
        switch_to(lab, "east")
        lab = Lab()
    wait_until_ready(lab)
    first = lab.edges[0]  # every new command connects to it
    [its_host] = [name for name in lab.serving if lab.hosts[name]["zone"] == first["zone"]]
    work = Workload(lab, ",".join([*(edge["cp"] for edge in lab.edges), west(lab, "cp")]), tmp_path)

    probe = lab.client().get(f"{first['cp']}/v1/kv/{work.key}", headers={"Prefer": "wait=1"}, timeout=20)
    assert "Preference-Applied" in probe.headers, "the lab runs an image without long polls"
    assert work.run("--", "no-such-program").returncode == 127
    assert work.run("--ttl=0", "--", "touch", "ran").returncode == 2
    assert work.run("--", "touch", "ran", HOLDFAST_TOKEN=lab.token("read")).returncode == 3
    assert not (tmp_path / "ran").exists()

    with work.running():
        roll_out(lab)
        work.progresses()
        try:
            with work.one_long_turn():
                subprocess.run(["docker", "kill", its_host], check=True, capture_output=True)
        finally:
            start_hosts(lab)
        wait_until_ready(lab)
        with work.one_long_turn():
            switch_to(lab, "west")
    work.check()
