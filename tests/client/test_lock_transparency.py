"""Runs each scenario with and without `holdfast-client lock`, and compares what the command and its caller observe.

A scenario is a bash script in which $LOCK is the wrapper, or nothing. Its command prints "ready" before it is acted on.
"""

import contextlib
import os
import select
import signal
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import pytest
from holdfast_client.processes import children, signal_process

from tests.support.waiting import PATIENCE_SEC, wait_for

CLIENT = f"{sys.executable} -m holdfast_client"
DAEMON = f"{sys.executable} -S {Path(__file__).parent}/scripts/signal_log.py"
SLEEPER = (
    f"{sys.executable} -S -c 'import signal as s; s.signal(2, s.SIG_DFL); print(\"ready\", flush=True); s.pause()'"
)
LOOP = f"for host in 1 2; do $LOCK {SLEEPER}; done; echo continued"
UNIT = "SYSTEMD_EXEC_PID=$$ exec"
INHERITED = "env | grep -v -e ^HOLDFAST_FENCING -e ^_= | sort; ls /proc/self/fd; umask; ulimit -n; nice"
#: The wrapper's only output in these scenarios. Whether it appears depends on the machine's speed.
NOTICES = ("The command has exited.", "Waiting for the lock")


def family(pid: int) -> list[int]:
    return [pid, *(each for child in children(pid) for each in family(child))]


class Caller:
    """The script, in a session of its own. Standard error is part of its output."""

    def __init__(self, script: str, terminal: bool, **options) -> None:
        self.descriptor, theirs = os.openpty() if terminal else os.pipe()
        words = ["env", "--default-signal", "setsid", *["--ctty"] * terminal, "bash", "-c"]
        self.process = subprocess.Popen(
            [*words, "stty -echo noflsh; " * terminal + script],
            stdin=theirs if terminal else subprocess.DEVNULL,
            stdout=theirs,
            stderr=theirs,
            **options,
        )
        os.close(theirs)
        self.pid, self.replaced, self.output = self.process.pid, "exec $LOCK" in script, b""

    @property
    def command(self) -> int:
        """The process that the script takes for its command."""
        return self.pid if self.replaced else min(children(self.pid))

    def read(self, until: bytes | None = None) -> None:
        with contextlib.suppress(OSError):  # the end of a terminal's output
            while not (until and until in self.output):
                assert select.select([self.descriptor], [], [], PATIENCE_SEC)[0], self.output
                if not (more := os.read(self.descriptor, 4096)):
                    break
                self.output += more

    def close(self) -> None:
        if self.process.poll() is None:
            for pid in family(self.pid):
                signal_process(pid, signal.SIGKILL)
        self.process.wait()
        os.close(self.descriptor)


def kill(*names: str):
    return lambda caller: [os.kill(caller.command, signal.Signals[f"SIG{name}"]) for name in names]


def kill_group(name: str):
    return lambda caller: os.killpg(caller.pid, signal.Signals[f"SIG{name}"])


def typed(text: bytes):
    return lambda caller: os.write(caller.descriptor, text)


def stop_unit(caller: Caller) -> None:
    """What systemd does by default: the main process first, and then all the others."""
    for pid in family(caller.pid):
        signal_process(pid, signal.SIGTERM)
        signal_process(pid, signal.SIGCONT)


CTRL_C, REPORT = typed(b"\x03"), kill("RTMIN")


class Scenario(NamedTuple):
    script: str
    #: The exit status and the end of the output without the wrapper, which show that the scenario works.
    status: int
    ending: str
    actions: tuple[Callable[[Caller], object], ...] = ()
    terminal: bool = False
    #: A difference that docs/client.md lists.
    wrapped_status: int | None = None


QUICK = {
    "Ctrl-C in a loop": Scenario(LOOP, -2, "ready", (CTRL_C,), terminal=True),
    "reload": Scenario(f"exec $LOCK {DAEMON}", 0, "worker\ndaemon SIGHUP SIGUSR1", (kill("HUP", "USR1"), REPORT)),
    "group signal": Scenario(
        f"trap : TERM; $LOCK {DAEMON}", 0, "worker SIGTERM\ndaemon SIGTERM", (kill_group("TERM"), REPORT)
    ),
    "unit stops cleanly": Scenario(f"{UNIT} $LOCK {SLEEPER}", -15, "ready", (stop_unit,)),
    "script without #!": Scenario("echo 'echo $0 $1' >job; chmod +x job; $LOCK ./job a", 0, "./job a"),
}
LONG = {
    "streams and status": Scenario("echo in | $LOCK sh -c 'cat; echo $0 >&2; exit 9' $'\\xff' 2>errors", 9, "in"),
    "inheritance": Scenario(f"umask 27; ulimit -n 99; nice -n 40 $LOCK sh -c '{INHERITED}' 7>extra", 0, "99\n19"),
    "closed streams": Scenario("$LOCK sh -c 'test -e /dev/fd/0 -o -e /dev/fd/1 -o -e /dev/fd/2' <&- >&- 2>&-", 1, ""),
    "signal settings": Scenario(
        "env --ignore-signal=HUP,CHLD --block-signal=USR1 $LOCK grep ^Sig[BI] /proc/self/status", 0, "10001"
    ),
    "caller's group": Scenario("test $($LOCK cut -d' ' -f5 /proc/self/stat) = $$", 0, ""),
    "group leader": Scenario("exec $LOCK sh -c 'kill -0 -$$'", 0, ""),
    "broken pipe": Scenario("set -o pipefail; $LOCK yes | head -1", 141, "y"),
    "slow upload": Scenario("$LOCK bash -c 'seq 3 | tee >(sleep 2; cat >offsite; echo sent >&2) >local'", 0, "sent"),
    "logging through tee": Scenario("$LOCK bash -c 'exec > >(tee log); echo logged'", 0, "logged"),
    "daemon": Scenario("mkfifo p; $LOCK sh -c 'setsid cat p &'; echo alive >p; rm p", 0, "alive"),
    "Ctrl-C in dash": Scenario(f"cat >loop <<'E'\n{LOOP}\nE\nexec dash loop", -2, "ready", (CTRL_C,), terminal=True),
    "Ctrl-C in a pipeline": Scenario(LOOP.replace("; done", "| cat; done"), -2, "ready", (CTRL_C,), terminal=True),
    "Ctrl-C as a job": Scenario(f"exec $LOCK {SLEEPER}", -2, "ready", (CTRL_C,), terminal=True),
    "Ctrl-C is handled": Scenario(
        "$LOCK sh -c 'trap exit INT; echo ready; while :; do :; done'; echo next", 0, "next", (CTRL_C,), terminal=True
    ),
    "SIGINT for a script": Scenario(LOOP, -2, "ready", (kill_group("INT"),)),
    "prompt": Scenario("$LOCK sh -c 'echo ready; head -1' | cat", 0, "yes", (typed(b"yes\n"),), terminal=True),
    "prompt under timeout": Scenario(
        "exec $LOCK timeout 90 sh -c 'echo ready; head -1'", 0, "yes", (typed(b"yes\n"),), terminal=True
    ),
    "other signals": Scenario(
        f"$LOCK {DAEMON}; exit",
        0,
        "worker\ndaemon SIGQUIT SIGUSR2 SIGALRM SIGTERM SIGTTIN SIGWINCH",
        (kill("QUIT", "USR2", "ALRM", "TERM", "TTIN", "WINCH"), REPORT),
    ),
    "reload under nohup": Scenario(f"trap '' HUP; exec $LOCK {DAEMON}", 0, "daemon SIGHUP", (kill("HUP"), REPORT)),
    "signal for a job": Scenario(
        f"exec $LOCK {DAEMON}", 0, "worker SIGTERM\ndaemon SIGTERM", (kill_group("TERM"), REPORT)
    ),
    "unit is signalled once": Scenario(
        f"{UNIT} $LOCK {DAEMON}", 0, "worker SIGTERM\ndaemon SIGTERM", (stop_unit, REPORT)
    ),
    "unit cleans up after its script": Scenario(
        f"{UNIT} $LOCK sh -c '(trap \"sleep 2 && echo saved; exit\" TERM; echo ready; while :; do :; done); exit'",
        -15,
        "saved",
        (stop_unit,),
    ),
    "exit code for a program": Scenario(f"exec $LOCK {SLEEPER}", -15, "ready", (kill("TERM"),), wrapped_status=143),
}


def observe(scenario: Scenario, directory: Path, environment: dict[str, str]) -> dict:
    """Run a scenario in an empty directory, and leave it empty."""
    with contextlib.closing(Caller(scenario.script, scenario.terminal, cwd=directory, env=environment)) as caller:
        if scenario.actions:
            caller.read(until=b"ready")
        for action in scenario.actions:
            action(caller)
        caller.read()
        status = caller.process.wait(PATIENCE_SEC)
    files = {path: path.read_bytes() for path in directory.iterdir()}
    for path in files:
        path.unlink()
    lines = caller.output.decode().replace("\x1b[K", "").splitlines()
    output = "\n".join(line for line in lines if not line.startswith(("LOCK=", *NOTICES)))
    return {"status": status, "output": output.strip(), "files": files}


@pytest.mark.parametrize("name", [*QUICK, *(pytest.param(name, marks=pytest.mark.long) for name in LONG)])
def test_the_wrapper_makes_no_difference(service, tmp_path, name):
    scenario, key = (QUICK | LONG)[name], f"transparent/{name.encode().hex()}"
    expected = observe(scenario, tmp_path, service.environment() | {"LOCK": ""})
    assert expected["status"] == scenario.status
    assert expected["output"].endswith(scenario.ending)
    expected["status"] = scenario.wrapped_status or scenario.status
    assert observe(scenario, tmp_path, service.environment() | {"LOCK": f"{CLIENT} lock {key} --"}) == expected
    wait_for("the release, well before the lease ends", lambda: not service.client().get(key), seconds=30)


@pytest.mark.long
@pytest.mark.parametrize("words", ["get absent --wait inf", "lock occupied -- true"])
@pytest.mark.parametrize(
    ("script", "action", "status"),
    [("{}; true", CTRL_C, -2), (UNIT + " {}", stop_unit, -15), ("exec {}", kill_group("INT"), 130)],
    ids=["Ctrl-C", "systemd", "another program"],
)
def test_a_waiting_client_ends_as_its_caller_expects(service, lossy, words, script, action, status):
    service.client().put("occupied", "", ttl=600)
    requests, script = [], script.format(f"{CLIENT} {words}")
    lossy.hook = requests.append
    with contextlib.closing(Caller(script, action is CTRL_C, env=service.environment(lossy.url))) as caller:
        wait_for("a request", lambda: requests)
        action(caller)
        assert caller.process.wait(PATIENCE_SEC) == status
