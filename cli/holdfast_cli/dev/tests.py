"""The stages of bin/test."""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Iterable
from concurrent.futures import Future, ThreadPoolExecutor, wait
from itertools import takewhile
from pathlib import Path
from typing import NamedTuple

from .. import paths, playbook
from ..lab import machine
from ..progress import Problem, Report, Step, last_lines

PYTHON = f"{paths.VENV}/bin/python"
NAMED = re.compile(r"(FAILED|ERROR) \S+::|E {3}|fatal: |failed: \[")  # how pytest and Ansible begin a line that names a failure
DURATION = re.compile(r"(\d+\.\d+)s (?:setup|call|teardown) +(\S+::\S+)")  # of pytest's slowest tests
COUNTS = re.compile(r"(\d+ (?:passed|failed|errors?|skipped|successful))")


def tool(name: str, *arguments: str) -> list[str]:
    return [f"{paths.VENV}/bin/{name}", *arguments]


def pytest(*arguments: str) -> list[str]:
    return [PYTHON, "-m", "pytest", "-q", "-ra", "--color=no", "--durations=20", *arguments]


def processes(count: int) -> tuple[str, ...]:
    """A file of tests to each at a time. More of them than cores: most of these tests wait for something."""
    return "-n", str(count), "--dist", "loadfile"


TOOLING = tuple(f"tests/{name}" for name in ("cli", "playbooks", "plugins", "roles", "runbooks"))
#: Those that measure.
ALONE = pytest("-m", "alone", "app/tests/integration")

# What the programs need that are unpacked and not installed.
LIBRARIES = {
    "libwrap.so.0": "libwrap0",
    "libnftables.so.1": "libnftables1",
    "libedit.so.2": "libedit2",
    "libseccomp.so.2": "libseccomp2",
    "libgnutls.so.30": "libgnutls30",
}

REDIS_IMAGE = "roles/redis_node/files/image"
SCRIPTS = (
    f"{REDIS_IMAGE}/redis-node",
    f"{REDIS_IMAGE}/redis-cli",
    *(f"roles/redis_node/files/{name}.sh" for name in ("follow", "promote", "swap")),
    "roles/app/files/holdfast",
    "roles/baseline/files/holdfast-ssh-change",
    "roles/edge/files/replace.sh",
    "roles/membership/files/leave.sh",
    "roles/backup/files/holdfast-restic",
    ".ci/run",
)


def molecule(without: tuple[str, ...]) -> list[str]:
    """All scenarios but these, on a lab that is up, or on one that it makes and removes."""
    return tool("molecule", "test", "--all", *(word for name in without for word in ("--exclude", name)))


STAGES: dict[str, list[list[str]]] = {
    "lint": [
        tool("ansible-lint", "--offline", "-q", "roles"),
        tool("ansible-lint", "--offline", "-q", "--exclude", "roles/"),
        tool("ruff", "check", "."),
        tool("ruff", "format", "--check", "."),
        tool("yamllint", "--strict", "."),
        tool("shellcheck", *SCRIPTS),
        tool("mypy", "cli/holdfast_cli"),
        tool("mypy", "--config-file", "app/pyproject.toml", "app/src/holdfast"),
    ],
    "policy": [pytest("tests/policy")],
    "unit": [
        pytest(*processes(4), "-m", "not long", *TOOLING),
        *(pytest("-n", "2", "-m", "not long", tests) for tests in ("app/tests/unit", "tests/repositories", "tests/restores")),
    ],
    "simulation": [["env", "SIMULATION_SEEDS=2000", *pytest("app/tests/simulation")]],
    "integration": [pytest(*processes(5), "-m", "not (alone or long)", "app/tests/integration"), ALONE],
    # Molecule remembers, outside the checkout, that it has made hosts which may be gone since.
    "molecule": [tool("molecule", "reset"), molecule(without=("firewall", "quick_try", "zone_loss"))],
    # What takes longer than a change should wait for: on a lab that it makes and leaves.
    "proofs": [
        pytest("app/tests/simulation"),
        pytest("-m", "long", *TOOLING),
        *(pytest("-m", "long", tests) for tests in ("app/tests/integration", "tests/repositories", "tests/restores")),
        pytest("--durations=0", "molecule/tests/one_file", "molecule/tests/upgrade"),  # on hosts of their own
        [PYTHON, f"{paths.ROOT}/bin/lab"],
        molecule(without=("default", "failover")),
        *(
            pytest("--durations=0", "-m", "long", f"molecule/tests/{scenario}")
            for scenario in ("serving", "failover", "firewall", "zone_loss")
        ),
        pytest("--durations=0", "molecule/tests/proofs"),
    ],
}
FAST = ["policy", "unit", "integration", "lint", "simulation"]
ALL = ["policy", "unit", "integration", "lint", "molecule", "simulation"]
#: Two of their commands run at a time. The longest stands first.
IN_PAIRS = ("lint", "unit")
#: These only compute, and have no limit of time. Right after one of WAITING they run beside it, on what it leaves of the processors.
PATIENT = ("lint", "simulation")
#: Each leaves about a fifth: tests wait for what the service does in its own time, and molecule for one image after the other.
WAITING = ("integration", "molecule")
#: Linux may share the processors out among terminals (autogroup) first, and only then look at a process's class.
LAST_OF_ALL = ("setsid", "sh", "-c", '{ echo 19 > /proc/self/autogroup; } 2> /dev/null; exec chrt --idle 0 "$@"', "sh")


class Ran(NamedTuple):
    command: list[str]
    code: int
    lines: list[str]


def main(arguments: list[str], usage: str) -> int:
    """Run the chosen stages; 0 when all passed. A stage that fails does not keep the later ones from running."""
    if {"-h", "--help"} & set(arguments):
        print(usage)
        return 0
    chosen = FAST if arguments == ["--fast"] else arguments or ALL
    if unknown := [name for name in chosen if name not in STAGES]:
        print(f"Cause: bin/test has no stage {unknown[0]!r}\nCure:  choose from {', '.join(STAGES)}, or --fast")
        return 2
    report = Report("test", len(chosen) + 1)
    passed, failed = [], []
    seconds: defaultdict[str, float] = defaultdict(float)
    beside = ThreadPoolExecutor(2)
    try:
        with report.step("Have what the tests need") as step:
            step.note = _prepare(report)
        begun: dict[str, list[Future[Ran]]] = {}
        for number, name in enumerate(chosen):
            ahead = _images_ahead() if name == "integration" and "molecule" in chosen[number:] else None
            if name in WAITING:
                for later in takewhile(PATIENT.__contains__, chosen[number + 1 :]):
                    begun[later] = [beside.submit(_command, report, one, before=LAST_OF_ALL) for one in STAGES[later]]
            try:
                with report.step(name) as step:
                    ran = _run(report, step, name, begun, ahead)
                    step.note = _judge(name, ran, defaultdict(float) if name in begun else seconds)
                passed.append(f"{name} beside them" if name in begun else f"{name} {step.seconds:.0f} s")
            except Problem as problem:
                failed.append(f"{name} {step.seconds:.0f} s")
                report.fail(problem)
    except Problem as problem:
        report.fail(problem)
        failed = failed or ["preparation"]
    except KeyboardInterrupt:
        print("\nStopped.")
        return 130
    finally:
        beside.shutdown(wait=False, cancel_futures=True)
        for process in list(report.streaming):  # of a run that was stopped
            _end(process)
    if seconds:
        print(
            "\nSlowest tests:",
            *(f"{taken:7.1f} s  {test}" for taken, test in sorted(((taken, test) for test, taken in seconds.items()), reverse=True)[:10]),
            sep="\n",
        )
    minutes = (time.monotonic() - report.started) / 60
    print(f"\npassed: {', '.join(passed) or 'nothing'}; failed: {', '.join(failed) or 'nothing'}; {minutes:.0f} min in all")
    print(f"{len(passed)} passed, {len(failed)} failed")
    return 1 if failed else 0


def _end(process: "subprocess.Popen[str]") -> None:
    """With what it has started, if it leads a process group: Ctrl-C does not reach that."""
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGTERM)
    process.terminate()


def _prepare(report: Report) -> str:
    (paths.VENV / "bin").mkdir(parents=True, exist_ok=True)
    environment = ThreadPoolExecutor(1).submit(machine.python_environment, report)
    server = paths.VENV / "bin" / "redis-server"
    packages = [] if shutil.which("wrk") else ["wrk"]  # loads app/benchmarks
    if not any(shutil.which(name) for name in ("chromium-headless-shell", "chromium")):  # opens the reports of drills
        packages += ["chromium-headless-shell", "fonts-dejavu-core"]
    # Debian's redis-server package would also start a service; the same program is in redis-tools.
    links = not shutil.which("redis-server") and not server.exists()
    if links and not Path("/usr/bin/redis-check-rdb").exists():
        packages.append("redis-tools")
    packages += [package for library, package in LIBRARIES.items() if not list(Path("/usr/lib").glob(f"*/{library}"))]
    if packages:
        machine.install(report, packages)
    for package in ("openssh-server", "chrony", "nftables"):  # installed, they would start what they are
        machine.unpacked(report, package)
    exporters = [f"prometheus-{name}" for name in ("node-exporter", "redis-exporter", "blackbox-exporter")]
    for package in ("prometheus", "promtool", "prometheus-alertmanager", *exporters):  # of the release that the hosts have
        machine.unpacked(report, package, "trixie")
    machine.unpacked(report, "docker.io", "trixie")  # the hosts' engine checks settings; an older one cannot
    # With the C library that it was built with: this machine's may be older.
    libraries = ("libc6", "libcap2", "libestr0", "libfastjson4", "libsystemd0", "libuuid1", "zlib1g")
    machine.unpacked(report, "rsyslog", "trixie", libraries)
    # The hosts' restic: an older one knows neither --retry-lock nor says by its exit code that there is no repository.
    for name in ("restic", "restic-rest-server"):
        program = paths.VENV / "bin" / name
        if not program.exists():
            program.symlink_to(machine.unpacked(report, name, "trixie") / "usr/bin" / name)
    if links:
        server.symlink_to("/usr/bin/redis-check-rdb")
    _name_server(report)
    _edge(report)
    return environment.result()


def _edge(report: Report) -> None:
    """The edges' HAProxy, which is Debian 13's. On an older Debian it needs the C library and all else that it was built with."""
    program = paths.VENV / "bin" / "haproxy"
    if program.exists():
        return
    libraries: tuple[str, ...] = (
        "libc6",
        "libcrypt1",
        "libgcc-s1",
        "libjemalloc2",
        "liblua5.4-0",
        "libopentracing-c-wrapper0t64",
        "libopentracing1",
    )
    libraries += ("libpcre2-8-0", "libssl3t64", "libstdc++6", "libzstd1", "zlib1g")
    files = machine.unpacked(report, "haproxy", "trixie", libraries)
    [loader] = (files / "usr").glob("lib*/ld-linux-*.so.*")
    [found] = (files / "usr/lib").glob("*/libc.so.6")
    program.write_text(f'#!/bin/sh\nexec {loader} --library-path {found.parent} {files}/usr/sbin/haproxy "$@"\n')
    program.chmod(0o755)


def _name_server(report: Report) -> None:
    """The program of Debian's bind9, which some tests send updates to; its package would also start it, on port 53."""
    program = paths.VENV / "bin" / "named"
    with contextlib.suppress(OSError):  # not there yet; another code: its libraries were upgraded since
        if subprocess.run([program, "-v"], capture_output=True).returncode == 0:
            return
    machine.install(report, ["bind9-libs"])
    shutil.rmtree(paths.VENV / "debian" / "bind9", ignore_errors=True)  # of the libraries before these
    shutil.copy(machine.unpacked(report, "bind9") / "usr/sbin/named", program)


def _images_ahead() -> threading.Thread:
    """Have the engine and the images of the lab's hosts made beside the integration tests, which leave the processors idle at times.

    What fails here fails again, and is told, in the stage that needs them.
    """

    def make() -> None:
        with contextlib.suppress(Problem, OSError):
            machine.check()
            report = Report("images", 1)
            machine.engine(report)
            machine.base_image(report)
            machine.host_image(report)

    thread = threading.Thread(target=make, daemon=True)
    thread.start()
    return thread


def _command(report: Report, command: list[str], say: Callable[[str], None] | None = None, before: tuple[str, ...] = ()) -> Ran:
    env = playbook.playbook_environment() | {"PYTHONPATH": f"{paths.ROOT}/app/src", "PY_COLORS": "0", "NO_COLOR": "1"}
    lines: list[str] = []

    def on_line(line: str) -> None:
        lines.append(line)
        if say:
            say(line.strip()[:60])

    return Ran(command, report.stream([*before, *command], on_line, cwd=paths.ROOT, env=env, stdin=subprocess.DEVNULL), lines)


def _run(report: Report, step: Step, name: str, begun: dict[str, list[Future[Ran]]], ahead: threading.Thread | None) -> Iterable[Ran]:
    """The commands of a stage, unless they were ``begun`` before."""

    def run(command: list[str]) -> Ran:
        if command == ALONE:
            wait([one for stage in begun.values() for one in stage])
            if ahead:
                ahead.join()
        return _command(report, command, step.say)

    if name in begun:
        return [one.result() for one in begun[name]]
    return ThreadPoolExecutor(2).map(run, STAGES[name]) if name in IN_PAIRS else map(run, STAGES[name])


def _judge(name: str, ran: Iterable[Ran], seconds: defaultdict[str, float]) -> str:
    """Returns what a stage counted, and adds to ``seconds`` what its slowest tests took."""
    broken, counts = [], []
    for command, code, lines in ran:
        for took in filter(None, (DURATION.match(line.strip()) for line in lines)):
            seconds[took[2]] += float(took[1])
        if name != "lint":
            counts += COUNTS.findall(lines[-1] if lines else "")
        if code != 0:
            shown = " ".join(Path(word).name if word.startswith("/") else word for word in command)
            broken.append(f"$ {shown}   (exit code {code})\n{why(lines)}")
    if broken:
        raise Problem(f"{name}: {len(broken)} of {len(STAGES[name])} commands failed", f"mend it, then bin/test {name}", "\n".join(broken))
    return ", ".join(counts) or "ok"


def why(lines: list[str]) -> str:
    """The lines that name what failed, wherever they stand (Molecule goes on for long after a failure), and the last ones."""
    earlier = [line[:200] for line in lines[:-30] if NAMED.match(line)]
    return "\n".join([*earlier[:30], last_lines("\n".join(lines), 30)])
