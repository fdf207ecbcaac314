"""Role backup's jobs: success criteria, retention, the drill's choice of snapshot, and metrics.

restic and docker are stubs that log their calls and return canned responses.
"""

import contextlib
import itertools
import json
import os
import time
from datetime import UTC, datetime
from pathlib import Path
from types import ModuleType, SimpleNamespace
from typing import Any

import pytest
from holdfast.evidence import history

from tests.support.programs import write_program
from tests.support.role_modules import load_file
from tests.support.stubs import Call, Reply, Stub

FILES = Path(__file__).parents[3] / "roles/backup/files"
COLLECTED = '{"event": "BACKUP_COLLECTED", "moment": "2026-05-01T10:14:59Z", "line": "1"}'
PATTERNS = {
    "docker": ["exec backup_db_g1 * holdfast backup *", "exec --interactive backup_db_g1 tee *", "run --rm *"],
    "restic": [f"* {verb}*" for verb in "backup cat check forget prune restore snapshots stats unlock".split()],
}


def load(name: str) -> ModuleType:
    return load_file(f"roles/backup/files/{name}")


class Machine:
    """A host with stub restic and docker. Each canned answer is (argument to match, exit code, output)."""

    def __init__(self, place: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.place, self.programs = place, place / "bin"
        for name, patterns in PATTERNS.items():
            Stub(self.programs / name, dict.fromkeys(patterns, self._reply))
        monkeypatch.setenv("PATH", f"{self.programs}:{os.environ['PATH']}")
        (place / "store/db_g1/sets").mkdir(parents=True)
        self.answer(("collect", 0, COLLECTED))

    def answer(self, *answers: tuple[str, int, str]) -> None:
        self.answers = answers
        self.calls: list[list[str]] = []

    def _reply(self, call: Call) -> Reply:
        self.calls.append([call.program, *call.args])
        return next((Reply(text, code=code) for word, code, text in self.answers if word in call.args), Reply())

    def subcommands(self) -> list[str]:
        """The subcommands called so far, in order."""
        verbs = {"collect", "prune", "backup", "unlock", "forget", "snapshots", "check", "restore", "stats"}
        return [
            next(w for w in call if w in verbs - ({"backup"} if call[0] == "docker" else set())) for call in self.calls
        ]


@pytest.fixture
def machine(tmp_path, monkeypatch):
    return Machine(tmp_path, monkeypatch)


@pytest.fixture
def host(machine, tmp_path, monkeypatch):
    """The holdfast-backup job of a zone host."""
    module = load("holdfast-backup")
    settings = {
        "host": "a1",
        "data": f"{tmp_path}/data",
        "store": f"{tmp_path}/store",
        "census_hours": 20,
        "local_hours": 72,
    }
    (tmp_path / "settings.json").write_text(json.dumps(settings | {"metrics_directory": str(tmp_path)}))
    monkeypatch.setattr(module, "SETTINGS", tmp_path / "settings.json")
    monkeypatch.setattr(module, "STATE", tmp_path / "state")
    return module


def values(place: Path) -> dict[str, float]:
    lines = [line for line in place.read_text().splitlines() if not line.startswith("#")]
    return {line.rsplit(" ", 1)[0]: float(line.rsplit(" ", 1)[1]) for line in lines}


def metric(machine: Machine, name: str) -> float | None:
    return values(machine.place / "holdfast_backup_db_g1.prom").get(f'holdfast_backup_{name}{{node="db_g1"}}')


def test_the_first_backup_takes_a_census_prunes_and_uploads(host, machine):
    assert host.main("db_g1") == 0
    assert machine.subcommands() == ["collect", "prune", "stats", "backup"]
    collect, prune, _, copy = machine.calls
    assert collect[-1] == "--census" and copy[-2:] == [
        f"{machine.place}/store/db_g1/{part}" for part in ("sets", "files")
    ]
    assert "--ignore-ctime" in copy and prune[-2:] == ["--keep-hours", "72"]
    assert abs((metric(machine, "last_success_timestamp_seconds") or 0) - time.time()) < 60
    assert metric(machine, "last_moment_timestamp_seconds") == datetime(2026, 5, 1, 10, 14, 59, tzinfo=UTC).timestamp()
    assert metric(machine, "last_run_success") == 1


def test_later_backups_skip_the_census_until_it_is_due(host, machine):
    assert host.main("db_g1") == 0
    machine.answer(("collect", 0, COLLECTED))
    assert host.main("db_g1") == 0
    assert machine.subcommands() == ["collect", "backup"] and "--census" not in machine.calls[0]


def test_a_restored_or_resynced_node_gets_a_census_immediately(host, machine):
    """Without a new key census, no drill could verify the node's newest backup until the next day.

    A failed census is retried.
    """
    assert host.main("db_g1") == 0
    new_chain = COLLECTED.replace('"1"', '"2"')
    machine.answer(("--census", 3, '{"why": "db_g1 does not answer"}'), ("collect", 0, new_chain))
    assert host.main("db_g1") == 1
    assert machine.subcommands() == ["collect", "collect", "backup"]
    machine.answer(("collect", 0, new_chain))
    assert host.main("db_g1") == 0
    assert machine.subcommands() == ["collect", "collect", "prune", "backup"]
    assert [call[-1] == "--census" for call in machine.calls[:2]] == [False, True]
    machine.answer(("collect", 0, new_chain))
    assert host.main("db_g1") == 0
    assert machine.subcommands() == ["collect", "backup"]


@pytest.mark.parametrize(("hours_ago", "due"), [(0, False), (19.9, False), (20, True), (-1, True), (400_000, True)])
def test_a_census_is_due_after_its_interval_or_if_dated_in_the_future(host, hours_ago, due):
    now = 1_780_000_000.0
    assert host.census_is_due({"census": now - hours_ago * 3600}, now, 20) is due


def test_an_unreachable_node_fails_the_run_but_earlier_backups_are_uploaded(host, machine, capsys):
    assert host.main("db_g1") == 0
    before = metric(machine, "last_success_timestamp_seconds")
    machine.answer(("collect", 3, '{"event": "BACKUP_REFUSED", "why": "db_g1 does not answer"}'))
    assert host.main("db_g1") == 1
    assert machine.subcommands() == ["collect", "backup"]
    assert metric(machine, "last_run_success") == 0 and metric(machine, "last_success_timestamp_seconds") == before
    assert "db_g1 does not answer" in capsys.readouterr().out.splitlines()[-1]


@pytest.mark.parametrize("failure", [(137, ""), (1, "Error response from daemon: No such container: backup_db_g1")])
def test_a_backup_is_retried_while_its_container_is_being_replaced(host, machine, monkeypatch, failure):
    monkeypatch.setattr(host, "REPLACEMENT_SECONDS", 0)
    machine.answer(("collect", *failure))
    assert host.main("db_g1") == 1, "the backup must fail if the container does not return"
    assert machine.subcommands() == ["collect", "collect", "stats", "backup"]
    monkeypatch.setattr(
        host, "time", SimpleNamespace(**vars(time) | {"sleep": lambda _: machine.answer(("collect", 0, COLLECTED))})
    )
    assert host.main("db_g1") == 0


def test_a_failed_upload_fails_the_run_without_repeating_the_census(host, machine):
    machine.answer(("collect", 0, COLLECTED), ("--ignore-ctime", 1, "Fatal: no such host"))
    assert host.main("db_g1") == 1
    assert host.main("db_g1") == 1
    assert machine.subcommands() == ["collect", "prune", "stats", "backup", "collect", "stats", "backup"]
    assert metric(machine, "last_success_timestamp_seconds") is None


def test_an_upload_with_an_unreadable_file_fails_the_run(host, machine):
    machine.answer(("collect", 0, COLLECTED), ("--ignore-ctime", 3, "at least one source file could not be read"))
    assert host.main("db_g1") == 1


# Tests of holdfast-backup-keep, which runs on the operations host.


@pytest.fixture
def keep(machine, tmp_path, monkeypatch):
    module = load("holdfast-backup-keep")
    (tmp_path / "repositories/a1").mkdir(parents=True)
    (tmp_path / "repositories/a1/config").touch()
    (tmp_path / "password").write_text("not shown anywhere")
    settings = {
        "directory": f"{tmp_path}/repositories",
        "hosts": ["a1"],
        "log_hosts": [],
        "keep_days": 35,
        "check_parts": 7,
        "drill_max_age_minutes": 30,
    }
    settings |= {"repository": ""}  # the repositories are local
    (tmp_path / "settings.json").write_text(
        json.dumps(settings | {"image": "restore:1", "metrics_directory": str(tmp_path)})
    )
    for name in ("settings.json", "password", "state"):
        monkeypatch.setattr(module, name.split(".")[0].upper(), tmp_path / name)
    monkeypatch.setattr(module, "LOCK", tmp_path / "lock")
    monkeypatch.setattr(module, "SCRATCH", tmp_path / "scratch")
    monkeypatch.setattr(module, "OWNER", None)
    return module


def snapshot(minutes_ago: float, now: float) -> dict[str, Any]:
    stamp = datetime.fromtimestamp(now - minutes_ago * 60, UTC).strftime("%Y-%m-%dT%H:%M:%S.%f") + "123Z"
    name = f"{minutes_ago:.0f}"
    return {
        "time": stamp,
        "id": name,
        "short_id": name,
        "tags": ["db_g1"],
        "paths": ["/s/db_g1/files", "/s/db_g1/sets"],
    }


def test_a_drill_picks_a_snapshot_that_covers_the_requested_time(keep):
    now = 1_780_000_000.0
    snapshots = [snapshot(minutes, now) for minutes in (60, 50, 40, 5)]

    def taken(minutes_ago: float) -> str:
        timestamp = datetime.fromtimestamp(now - minutes_ago * 60, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        return str(keep.choose(snapshots, timestamp, now, 30)["id"])

    assert keep.choose(snapshots, "newest", now, 30)["id"] == "5"
    # The first snapshot uploaded after the requested time may hold data from before that time, so the drill takes the
    # next one.
    assert [taken(55), taken(45), taken(10)] == ["40", "5", "5"]
    with pytest.raises(keep.Failed, match="after the newest backup"):
        taken(4)


@pytest.mark.parametrize("minutes", [31, 24 * 60])
def test_an_old_newest_backup_fails_the_drill(keep, minutes):
    now = 1_780_000_000.0
    with pytest.raises(keep.Failed, match=f"{minutes} minutes old, more than 30"):
        keep.choose([snapshot(minutes, now)], "newest", now, 30)
    assert keep.choose([snapshot(29, now)], "newest", now, 30)


def test_without_a_backup_the_drill_fails(keep, machine, capsys):
    machine.answer(("snapshots", 0, "[]"))
    assert keep.main(["drill", "a1", "db_g1", "newest"]) == 1
    assert "there is no backup" in capsys.readouterr().out
    assert keep.main(["drill", "b1", "db_g1", "newest"]) == 1
    assert "b1 has no repository" in capsys.readouterr().out


def test_a_missing_repository_is_tolerated_only_before_the_first_backup(keep, tmp_path, capsys):
    (tmp_path / "repositories/a1/config").unlink()
    assert keep.main(["retain"]) == 0
    assert "REPOSITORY_AWAITED" in capsys.readouterr().out
    state = json.loads(keep.STATE.read_text())
    keep.STATE.write_text(json.dumps(state | {"retained": {"a1": 1.0}}))
    assert keep.main(["retain"]) == 1
    assert "REPOSITORY_TROUBLE" in capsys.readouterr().out


@pytest.mark.parametrize("added", [{"hosts": ["a1", "b1"]}, {"log_hosts": ["a1"], "log_days": 365}])
def test_retention_gives_a_deployment_time_to_create_new_repositories(keep, capsys, added):
    def events():
        return [json.loads(line)["event"] for line in capsys.readouterr().out.splitlines()]

    keep.SETTINGS.write_text(json.dumps(json.loads(keep.SETTINGS.read_text()) | added))
    assert (keep.main(["retain"]), events()) == (0, ["REPOSITORY_KEPT", "REPOSITORY_AWAITED"])
    os.utime(keep.SETTINGS, (0, time.time() - 2 * 3600))
    assert (keep.main(["retain"]), events()) == (1, ["REPOSITORY_KEPT", "REPOSITORY_TROUBLE"])


def test_a_repository_timeout_is_reported_with_its_cause(keep, machine, monkeypatch, capsys):
    write_program(machine.programs / "restic", "#!/bin/sh\necho 'dial tcp: no route to host' >&2; exec sleep 60\n")
    monkeypatch.setattr(keep, "ANSWER_SEC", 1)
    assert keep.main(["list"]) == 0
    assert " 1 s: dial tcp: no route to host" in capsys.readouterr().out


def drill(keep: ModuleType, machine: Machine, code: int) -> int:
    restored = json.dumps({"event": "BACKUP_RESTORED", "moment": "2026-05-01T10:14:59Z", "bytes": 5, "seconds": 0.1})
    verified = json.dumps(
        {"event": "BACKUP_VERIFIED", "keys": 3, "same": 3, "younger": 0, "census": "c", "load_sec": [0.1] * 3}
    )
    answers = [("snapshots", 0, json.dumps([snapshot(1, time.time())])), ("--target", 0, ""), ("--into", 0, restored)]
    machine.answer(
        *answers, ("verify", code, verified if not code else '{"event": "BACKUP_DIFFERS", "wrong_count": 1}')
    )
    return int(keep.main(["drill", "a1", "db_g1", "newest"]))


def test_a_drill_restores_without_a_network_and_removes_its_scratch_files(keep, machine, monkeypatch):
    ran = keep.run
    monkeypatch.setattr(
        keep, "run", lambda command, *more, **options: "" if command[0] == "chown" else ran(command, *more, **options)
    )
    assert drill(keep, machine, 0) == 0
    started = [call for call in machine.calls if call[:2] == ["docker", "run"]]
    assert len(started) == 2 and all(call[call.index("--network") + 1] == "none" for call in started)
    assert not (machine.place / "scratch").exists()
    assert not any("not shown anywhere" in word for call in machine.calls for word in call)
    metrics = values(machine.place / "holdfast_backup_server.prom")
    verified = 'holdfast_backup_verified_restore_last_success_timestamp_seconds{host="a1",node="db_g1"}'
    success = 'holdfast_backup_verified_restore_last_run_success{host="a1",node="db_g1"}'
    assert metrics[success] == 1 and abs(metrics[verified] - time.time()) < 60
    assert drill(keep, machine, 6) == 1, "the drill must fail if a restored key differs"
    again = values(machine.place / "holdfast_backup_server.prom")
    assert again[success] == 0 and again[verified] == metrics[verified]


@pytest.mark.parametrize("outcome", ["passed", "failed", "crashed"])
def test_the_timer_leaves_a_record_however_the_drill_ends(keep, machine, monkeypatch, outcome):
    def restore(*_):
        assert history.runs(keep.RECORDS)[0].drill.verdict == "interrupted", (
            "a killed drill must leave an interrupted record"
        )
        if outcome != "passed":
            raise keep.Failed("a key differs") if outcome == "failed" else MemoryError()
        return {}

    monkeypatch.setattr(keep, "RECORDS", machine.place / "records")
    monkeypatch.setattr(keep, "drill", restore)
    (keep.RECORDS / "20250101T000000Z-restore_drill").mkdir(parents=True)
    machine.answer(("snapshots", 0, json.dumps([snapshot(1, time.time()) | {"tags": ["db_g1"]}])))
    arguments = (FILES / "holdfast-restore-drill.service").read_text().partition("-keep ")[2].splitlines()[0].split()
    with pytest.raises(MemoryError) if outcome == "crashed" else contextlib.nullcontext():
        assert keep.usable(arguments) and keep.main(arguments) == int(outcome == "failed")
    run, previous = history.runs(keep.RECORDS)
    assert (run.drill.verdict, run.drill.text("previous_run")) == (
        outcome.replace("crashed", "failed"),
        previous.name,
    ) and run.drill.ended


DAY = 86400.0


class Retention:
    """Simulates successive retention runs over one node's snapshots."""

    def __init__(self, keep: ModuleType) -> None:
        self.keep, self.noted = keep, None
        self.snapshots: list[dict[str, Any]] = []

    def add(self, *claimed: float) -> None:
        for timestamp in claimed:
            self.snapshots.append(
                {**snapshot(0, timestamp), "id": f"{len(self.snapshots)} of {timestamp}", "hostname": "a1"}
            )

    def run(self, now: float, keep_days: float = 35) -> list[str]:
        self.noted = self.keep.note(self.snapshots, self.noted, now)
        expired = self.keep.too_old(self.snapshots, self.noted, keep_days * DAY)
        self.snapshots = [copy for copy in self.snapshots if copy["id"] not in expired]
        return expired


def test_retention_keeps_three_full_days_and_then_daily_snapshots_up_to_the_limit(keep):
    retention, begin = Retention(keep), 1_780_000_000.0 // DAY * DAY
    for day in range(60):
        retention.add(*[begin + day * DAY + hour * 3600 for hour in range(24)])
        retention.run(begin + (day + 1) * DAY + 3.5 * 3600)
    now = begin + 60 * DAY + 3.5 * 3600
    ages = sorted((now - keep.seconds(copy["time"])) / DAY for copy in retention.snapshots)
    assert len([age for age in ages if age < 3]) >= 3 * 24 - 4 and len(retention.snapshots) < 200
    assert 35 <= ages[-1] < 38
    gaps = [later - sooner for sooner, later in itertools.pairwise(ages)]
    assert max(gaps) <= 1, "retained snapshots must be at most a day apart"


def test_snapshots_of_a_lost_host_never_expire(keep):
    retention, now = Retention(keep), 1_780_000_000.0
    retention.add(*[now - day * DAY for day in range(30)])
    for days in (0, 1, 100, 1000):
        assert retention.run(now + days * DAY) == []


@pytest.mark.parametrize("state_survives", [True, False])
def test_a_long_outage_does_not_age_earlier_snapshots(keep, state_survives):
    retention, now = Retention(keep), 1_780_000_000.0
    retention.add(*[now - day * DAY for day in range(30)])
    retention.run(now)
    retention.noted = retention.noted if state_survives else None
    expired = []
    for day in range(100, 137):
        retention.add(now + day * DAY)
        expired.append(retention.run(now + day * DAY))
    assert expired[:3] == [[]] * 3 and max(map(len, expired)) == 1, (
        "at most one snapshot a day may expire after the outage"
    )
    assert all(keep.seconds(copy["time"]) > now for copy in retention.snapshots)


@pytest.mark.parametrize("skew_days", [-400, 400])
def test_a_wrong_clock_of_the_operations_host_removes_nothing_early(keep, skew_days):
    retention, now = Retention(keep), 1_780_000_000.0
    for day in range(10):
        retention.add(now + day * DAY)
        assert retention.run(now + (day + (skew_days if day == 5 else 0)) * DAY) == []


def test_an_invalid_snapshot_date_does_not_break_retention(keep):
    retention, now = Retention(keep), 1_780_000_000.0
    retention.add(now)
    retention.snapshots += [
        {"id": name, "time": name} for name in ("0000-01-01T00:00:00Z", "0001-01-01T00:00:00+23:59")
    ]
    retention.run(now)
    assert retention.snapshots[0]["id"] == f"0 of {now}"


def test_a_damaged_repository_counts_as_not_checked(keep, machine, capsys):
    machine.answer(("snapshots", 0, json.dumps([snapshot(1, time.time())])))
    assert keep.main(["retain"]) == 0
    assert [verb for verb in machine.subcommands() if verb != "snapshots"] == ["unlock", "check"]
    checked = 'holdfast_backup_check_last_success_timestamp_seconds{host="a1"}'
    before = values(machine.place / "holdfast_backup_server.prom")[checked]
    machine.answer(
        ("snapshots", 0, json.dumps([snapshot(1, time.time())])), ("check", 1, "Fatal: repository contains errors")
    )
    assert keep.main(["retain"]) == 1
    assert values(machine.place / "holdfast_backup_server.prom")[checked] == before
    assert "repository contains errors" in capsys.readouterr().out


def test_metrics_omit_removed_hosts_and_nodes(keep):
    state = {part: {} for part in ("retained", "checked", "verified", "drilled")} | {
        "newest": {"a1 db_g1": 1, "a1 db_g4": 1, "e1 db_g1": 1}
    }
    shown = keep.metrics({"hosts": ["a1"], "log_hosts": [], "nodes": ["db_g1"]}, state)
    assert [line.partition("{")[2] for line in shown.splitlines() if "{" in line] == ['host="a1",node="db_g1"} 1']


def test_each_data_subset_is_checked_once_a_week(keep):
    assert {keep.part(1_780_000_000.0 + day * 86400, 7) for day in range(7)} == {
        f"{number}/7" for number in range(1, 8)
    }


@pytest.mark.parametrize(
    ("given", "usable"),
    [
        (["retain"], True),
        (["list"], True),
        (["drill", "all", "all", "newest"], True),
        (["drill", "a1.east.example.net", "db_g1", "2026-05-01T10:14:59Z"], True),
        (["drill", "../a1", "db_g1", "newest"], False),
        (["drill", "a1", "--all", "newest"], False),
        (["drill", "a1", "db_g1", "yesterday"], False),
        (["drill", "a1", "db_g1", "2026-05-01 10:14:59"], False),
        (["drill", "a1"], False),
        (["prune"], False),
        ([], False),
    ],
)
def test_only_valid_arguments_are_accepted(keep, given, usable):
    assert keep.usable(given) is usable


def test_remote_metadata_is_downloaded_again_once_a_week(keep, machine, monkeypatch):
    keep.SETTINGS.write_text(
        json.dumps(json.loads(keep.SETTINGS.read_text()) | {"repository": "s3:stub", "hosts": ["a1"]})
    )
    for subset, cached in (("1/7", False), ("2/7", True)):
        machine.answer()
        monkeypatch.setattr(keep, "part", lambda *_, subset=subset: subset)
        assert keep.main(["retain"]) == 0
        assert ["--with-cache" in call for call in machine.calls if "check" in call] == [cached]


def test_an_upload_names_the_previous_snapshot_as_its_parent(host, machine):
    machine.answer(("collect", 0, COLLECTED), ("--json", 0, '{"snapshot_id": "abc"}'))
    assert host.main("db_g1") == host.main("db_g1") == 0
    assert "--parent abc" in " ".join(machine.calls[-1])


def test_an_upload_removes_stale_locks_and_tries_again(host, machine):
    machine.answer(("collect", 0, COLLECTED), ("--retry-lock=0s", 11, "locked"))
    assert host.main("db_g1") == 0
    assert machine.subcommands()[-3:] == ["backup", "unlock", "backup"]
