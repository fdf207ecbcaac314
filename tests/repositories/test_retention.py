"""Retention, including against a compromised host.

Uses the real restic and its append-only server, with a fake clock.
"""

import contextlib
import json
import signal
import subprocess

import pytest

from tests.repositories.operations_host import DAY, LOCK
from tests.support.repositories.backup_host import PASSWORD

pytestmark = pytest.mark.root  # the files are root's


@pytest.mark.long
def test_backdated_snapshots_do_not_displace_genuine_ones(operations):
    """Retention records when it first sees each snapshot.

    The genuine ones are already days old at its first run, and must be kept.
    """
    midnight = operations.now // DAY * DAY
    for day in range(4, 8):
        operations.snapshot(f"good {day}", midnight - day * DAY + 6 * 3600)
    good = operations.snapshots()
    assert operations.keep.main(["retain"]) == 0
    assert operations.snapshots() == good

    operations.restic("forget", *good)
    assert operations.snapshots() == good, "control: a host must not be able to delete snapshots"
    for day in range(4, 8):
        operations.snapshot("a lie", midnight - day * DAY + 24 * 3600 - 60)
    for days in (1, 5):
        operations.now += days * DAY
        operations.snapshot("a lie", operations.now)
        assert operations.keep.main(["retain"]) == 0
        assert good.keys() <= operations.snapshots().keys()
    oldest = min(good, key=good.__getitem__)
    assert operations.restic("dump", "--no-lock", oldest, str(operations.files / "content")).stdout == "good 7"

    operations.now += 40 * DAY
    operations.snapshot("a lie", operations.now)
    assert operations.keep.main(["retain"]) == 0
    assert good.keys() <= operations.snapshots().keys(), "snapshots must not expire during a backup outage"
    settings = operations.keep.SETTINGS
    settings.write_text(json.dumps(json.loads(settings.read_text()) | {"keep_days": 3}))
    assert operations.keep.main(["retain"]) == 0
    assert not good.keys() & operations.snapshots().keys(), "control: expired snapshots are pruned"


def test_a_check_and_a_backup_do_not_wait_for_each_other(operations, monkeypatch):
    """The backup holds its lock throughout the check, and lock retries are disabled."""
    operations.snapshot("good", operations.now)
    run, locks = operations.keep.run, operations.repositories / "a1/locks"
    env = operations.host.env | {"RESTIC_PASSWORD": PASSWORD}
    command = ["restic", "--no-cache", "-r", str(operations.repositories / "a1"), "backup", "--stdin"]
    with contextlib.ExitStack() as stack:

        def begin_a_backup(_now: float, _parts: int) -> str:
            backup = stack.enter_context(
                subprocess.Popen(command, env=env, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
            )
            while not list(locks.glob(LOCK)):
                assert backup.poll() is None
            return "1/1"

        def run_once(words: list[str], *more: object, **given: object) -> str:
            return str(run([word for word in words if word not in ("--retry-lock", "30m")], *more, **given))

        monkeypatch.setattr(operations.keep, "part", begin_a_backup)  # called just before the check
        monkeypatch.setattr(operations.keep, "run", run_once)
        assert operations.keep.main(["retain"]) == 0
    assert len(operations.snapshots()) == 2


def test_the_role_can_open_a_repository_during_a_prune(operations):
    """Runs the role both normally and in check mode. Neither run leaves a lock behind."""
    operations.snapshot("good", operations.now)
    locks = operations.repositories / "a1/locks"
    host = operations.host
    host.programs.joinpath("holdfast-restic").write_text(
        f"#!/bin/sh\nshift; RESTIC_PASSWORD='{PASSWORD}' exec restic --no-cache -r {operations.repositories}/a1 "
        '"$@"\n'
    )
    host.programs.joinpath("holdfast-restic").chmod(0o755)
    command = ["restic", "--no-cache", "-r", str(operations.repositories / "a1"), "prune"]
    with subprocess.Popen(command, env=host.env | {"RESTIC_PASSWORD": PASSWORD}, stdout=subprocess.DEVNULL) as prune:
        while not list(locks.glob(LOCK)):
            assert prune.poll() is None
        prune.send_signal(signal.SIGSTOP)
        try:
            held = sorted(locks.glob(LOCK))
            for check in (False, True):
                code, output = host.play("repository", check=check)
                assert code == 0 and "changed=0" in output, output
            assert sorted(locks.glob(LOCK)) == held
        finally:
            prune.send_signal(signal.SIGCONT)
