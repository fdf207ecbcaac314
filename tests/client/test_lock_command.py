"""`holdfast-client lock KEY -- COMMAND`, with real processes and the real service."""

import contextlib
import os
import select
import shlex
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path
from types import SimpleNamespace

import pytest
from holdfast_client import lock_command
from holdfast_client.processes import children

from tests.support.local_servers import free_port
from tests.support.waiting import wait_for

LOCK = [sys.executable, "-m", "holdfast_client", "lock"]
BUSY, UNAVAILABLE, LOST = 75, 69, 79
#: Prints its pid. Its grandchild ignores SIGTERM, is in another process group, and holds a file lock while it lives.
STUBBORN = """timeout 120 flock running sh -c "trap '' TERM; echo $$; sleep 120"; true"""
#: Fails while that grandchild lives.
ALONE = "flock --nonblock running true"


@pytest.fixture
def key(request):
    return f"commands/{request.node.name}"


@pytest.fixture
def start(service, key, tmp_path):
    """Starts a shell script under the lock, without a terminal."""

    def run(script, *options, caller=(), **connection):
        process = subprocess.Popen(
            [*caller, *LOCK, key, *options, "--", "sh", "-c", script],
            env=service.environment(**connection),
            cwd=tmp_path,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            start_new_session=True,
        )
        cleanup.callback(cleanup.enter_context(process).kill)
        return process

    with contextlib.ExitStack() as cleanup:
        yield run


def test_the_command_gets_its_arguments_input_and_token_and_returns_its_code(service, key):
    script = 'cat; echo "$@" "$HOLDFAST_FENCING_TOKEN"; exit 42'
    done = service.command("lock", key, "--", "sh", "-c", script, "sh", "--", "--ttl", stdin=b"input ")
    *words, token = done.stdout.decode().split()
    assert (done.returncode, words, done.stderr) == (42, ["input", "--", "--ttl"], b"")
    with service.client().lock(key, ttl=60, wait=0) as successor:
        assert len(token) == len(successor.token) and token < successor.token


@pytest.mark.parametrize(
    ("words", "code"),
    [
        *((words, 2) for words in ("", "--", "touch ran", "extra -- touch ran", "--wait -1 -- touch ran")),
        *((f"--ttl {ttl} -- touch ran", 2) for ttl in ("0", "0.5", "-5", "nan", "inf", "1m")),
        ("--hold-at-least nan -- touch ran", 2),
        ("-- no-such-program", 127),
        ("-- 'touch hunter2'", 127),
        ("-- PASSWORD=hunter2 touch ran", 127),
        ("-- /dev/null", 126),
    ],
)
def test_bad_arguments_are_refused_before_any_write(command, lossy, words, code):
    done = command(f"lock k --url {lossy.url} {words}")
    assert (done.code, lossy.writes, os.listdir()) == (code, 0, []) and done.err and "hunter2" not in done.err


def test_windows_is_refused(command, monkeypatch):
    monkeypatch.setattr(lock_command, "os", SimpleNamespace(name="nt"))
    assert command("lock k -- true").code == 2


def test_without_the_lock_nothing_runs(service, start, key, tmp_path):
    with service.client().lock(key, ttl=600):
        assert start("touch ran", "--wait=0").wait() == BUSY
        assert start("touch ran", token="reader").wait(60) == 3
        dead = f"http://127.0.0.1:{free_port()}"
        assert start("touch ran", "--wait=0", "--timeout=0.1", url=dead).wait() == UNAVAILABLE
    assert not (tmp_path / "ran").exists()


def test_a_script_that_cannot_start_releases_the_lock(service, key, tmp_path):
    (script := tmp_path / "job").write_bytes(b"#!/bin/sh\r\n")
    script.chmod(0o700)
    assert service.command("lock", key, "--", script).returncode == 126 and service.client().get(key) is None


def test_hold_at_least_leaves_the_lock_taken(service, start, key):
    started = time.time()
    assert start("exit 7", "--hold-at-least=600").wait(60) == 7
    assert started + 600 <= service.client().get(key).expires / 1000 <= time.time() + 600


def test_a_signal_is_forwarded_and_the_lock_released(service, start, key):
    holder = start("echo; exec sleep 120")
    holder.stdout.readline()
    holder.terminate()
    assert holder.wait(60) == 128 + signal.SIGTERM and service.client().get(key) is None


def test_killing_the_holder_ends_the_command_without_waiting_for_the_lease(start):
    holder = start("echo; sleep 120", "--ttl=600")
    holder.stdout.readline()
    os.killpg(holder.pid, signal.SIGKILL)
    holder.communicate(timeout=60)  # the output ends with its last writer


@pytest.mark.parametrize("interrupted", [False, pytest.param(True, marks=pytest.mark.long)])
def test_the_lock_is_held_until_background_processes_end(service, start, key, tmp_path, interrupted):
    holder = start("timeout 60 flock running sh -c 'cat <&3 & echo $!' 3<&0")
    background = holder.stdout.readline().strip()
    assert any(background in line.split() for line in holder.stderr)
    assert service.client().get(key)
    holder.terminate() if interrupted else holder.stdin.close()
    assert holder.wait(60) == (143 if interrupted else 0)
    assert subprocess.run(ALONE.split(), cwd=tmp_path).returncode == 0


@pytest.mark.long
@pytest.mark.parametrize("caller", [(), ("sh", "-c", '"$@"; exit', "sh")], ids=["group leader", "in a script"])
@pytest.mark.parametrize("fault", ["SIGTERM", "SIGKILL", "keeper killed"])
@pytest.mark.parametrize("script", ["setsid {}; true", "(timeout 120 {} &); sleep 120"])
def test_work_in_another_session_or_group_ends_first_but_a_daemon_survives(start, script, fault, caller):
    work = """flock running sh -c "trap '' TERM; echo $PPID; sleep 120" """
    holder = start(f"(setsid head -1 <&3 &) 3<&0; sleep 1; {script.format(work)}", "--ttl=6", caller=caller)
    keeper = int(holder.stdout.readline())
    if fault == "keeper killed":
        os.kill(keeper, signal.SIGKILL)
    else:
        os.kill(min(children(holder.pid)) if caller else holder.pid, getattr(signal, fault))
    assert start(ALONE).wait(60) == 0
    assert holder.communicate("alive\n", 60)[0] == "alive\n"


@pytest.mark.long
def test_a_waiter_names_the_holder_and_the_option_that_limits_its_wait(service, start, key):
    with service.client().lock(key, ttl=600):
        waiter = start("true", "--timeout=2")
        assert str(os.getpid()) in waiter.stderr.readline()
        assert "--wait 2" in waiter.stderr.readline()
    assert (waiter.wait(60), waiter.stderr.read()) == (0, "")


def test_a_key_with_ordinary_data_is_reported_but_not_shown(service, start, key):
    service.client().put(key, "hunter2")
    errors = start("true", "--wait=0").stderr.read()
    assert "expire" in errors and "hunter2" not in errors


def test_a_loss_that_only_the_release_finds_is_reported(service, start, key):
    holder = start("echo; cat", "--ttl=600")
    holder.stdout.readline()
    service.client().delete(key)
    holder.communicate()
    assert holder.returncode == LOST


@pytest.mark.long
@pytest.mark.parametrize(
    ("fault", "code"),
    [
        ("cut off", LOST),
        ("SIGKILL", -9),
        ("SIGSTOP", LOST),
        ("SIGTERM", 143),
        ("keeper killed", LOST),
        ("both frozen", LOST),
    ],
)
def test_the_command_ends_before_its_successor_starts(start, lossy, fault, code):
    """Freezing both the holder and its keeper is the negative control."""
    holder, reconnected = start(STUBBORN, "--ttl=6", url=lossy.url), threading.Event()
    command = int(holder.stdout.readline())
    [its_keeper] = [pid for pid in children(holder.pid) if command in children(pid)]
    successor = start(ALONE)
    if fault == "cut off":
        lossy.hook = lambda _: reconnected.wait(60)
    elif fault == "keeper killed":
        os.kill(its_keeper, signal.SIGKILL)
    elif fault == "both frozen":
        holder.send_signal(signal.SIGSTOP)
        os.waitpid(holder.pid, os.WUNTRACED)
        os.kill(its_keeper, signal.SIGSTOP)
    else:
        os.killpg(holder.pid, getattr(signal, fault))
    overlapped = successor.wait(60)
    holder.send_signal(signal.SIGCONT)
    assert (overlapped, holder.wait(60)) == (fault == "both frozen", code)
    reconnected.set()


@pytest.mark.long
def test_a_deleted_lock_stops_the_command_gracefully(service, start, key):
    holder = start("trap 'echo cleaned up; exit' TERM; echo; sleep 120 & wait", "--ttl=24")
    holder.stdout.readline()
    service.client().delete(key)
    assert (holder.wait(12), holder.stdout.read()) == (LOST, "cleaned up\n")


@pytest.mark.long
def test_with_the_defaults_a_command_outlasts_its_lease_and_an_outage_of_30_seconds(service, start, lossy, key):
    def outage(request):
        if time.time() < first_lease_ends - 20:  # the first renewal is due 50 s before
            raise ConnectionAbortedError

    holder, client = start("echo; cat", url=lossy.url), service.client()
    holder.stdout.readline()
    first_lease_ends, lossy.hook, lossy.handle_error = client.get(key).expires / 1000, outage, lambda *_: None
    assert next(entry for entry in client.watch(key) if not entry or time.time() > first_lease_ends)
    holder.communicate()
    assert holder.returncode == 0


@pytest.mark.long
@pytest.mark.parametrize("line", ["{}", "{} | cat", """sh -c '"$@"; exit' sh {}"""])
def test_a_command_can_prompt_and_be_suspended_and_interrupted(service, key, line):
    def send(text, expected):
        os.write(terminal, text.encode())
        output = b""
        while expected.encode() not in output:
            assert select.select([terminal], [], [], 30)[0], output
            output += os.read(terminal, 1)

    def in_foreground():
        return Path(f"/proc/{os.tcgetpgrp(terminal)}/comm").read_text() == "sh\n"

    terminal, device = os.openpty()
    words = ["setsid", "--ctty", "bash", "--norc", "-o", "pipefail", "+o", "history"]
    env = service.environment() | {"PS1": "code=$?>"}
    with subprocess.Popen(words, stdin=device, stdout=device, stderr=device, env=env):
        try:
            script = "echo started $((1 + 1)); while read line; do echo got $line; done"
            send(line.format(shlex.join([*LOCK, key, "--", "sh", "-c", script])) + "\n", "started 2")
            send("one\n", "got one")
            send("\x1a", "code=148>")
            send("fg\n", "")
            wait_for("the command gets the terminal back", in_foreground)
            send("two\n", "got two")
            send("\x03", "code=130>")
        finally:
            os.close(terminal)
            os.close(device)
    assert service.client().get(key) is None
