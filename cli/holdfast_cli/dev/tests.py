"""The stages of bin/test."""

import contextlib
import os
import re
import signal
import subprocess
import sys
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor, wait
from itertools import takewhile
from pathlib import Path
from typing import NamedTuple, NoReturn

from holdfast_ops import paths
from holdfast_ops.errors import Problem, last_lines

from .. import playbook
from ..lab import machine
from ..progress import Report, Step, answered, explained
from . import affected, due, leftovers, lint, programs, proofs, quick, results
from .commands import PYTHON, TOOLING, bounded, molecule, pytest, tool

FAILURE_LINE = re.compile(r"(FAILED|ERROR) \S+::|E {3}|fatal: |failed: \[")  # pytest's and Ansible's failure lines
DURATION = re.compile(r"(\d+\.\d+)s (?:setup|call|teardown) +(\S+::\S+)")  # a line of pytest's --durations
COUNTS = re.compile(r"(\d+ (?:passed|failed|errors?|skipped|successful))")


def processes(count: int) -> tuple[str, ...]:
    """xdist options that distribute whole files.

    `count` may exceed the number of cores, because these tests mostly wait.
    """
    return "-n", str(count), "--dist", "loadfile"


#: Tests that measure time, and so need the machine to themselves.
ALONE = bounded("-m", "alone", "app/tests/integration")


STAGES: dict[str, list[list[str]]] = {
    "lint": lint.commands(),
    "policy": [bounded("tests/policy")],
    "unit": [
        bounded(*processes(4), "-m", "not long", *TOOLING),
        *(
            bounded("-n", "2", "-m", "not long", tests)
            for tests in ("app/tests/unit", "tests/repositories", "tests/restores")
        ),
        bounded("-m", "not long", "tests/client"),
    ],
    "pure": [bounded("-n", "2", "-m", "not long", "app/tests/unit")],  # part of unit
    "simulation": [pytest("app/tests/simulation")],
    "integration": [bounded(*processes(6), "-m", "not (alone or long)", "app/tests/integration"), ALONE],
    # Reset first: Molecule's state outside the checkout may list hosts that no longer exist.
    "molecule": [tool("molecule", "reset"), molecule("default", "failover")],
    **quick.STAGES,
    **{f"proofs {name}": group.commands for name, group in proofs.GROUPS.items()},
}
FAST = ["policy", "unit", "integration", "lint", "simulation"]
ALL = ["policy", "unit", "integration", "molecule", "simulation", "lint"]
#: These stages run two commands at a time, so they list their longest command first.
IN_PAIRS = ("lint", "unit", "proofs tooling", "ruff and mypy")
#: The stages that the quick ones take their tests and linters from.
OVERLAPS_QUICK = ("policy", "unit", "integration", "simulation", "lint")
#: CPU-bound stages without timeouts. If they directly follow a WAITING stage, they run alongside it at idle priority.
BACKGROUND = ("lint", "simulation")
#: Stages that leave about a fifth of the CPU idle, waiting for the service's timers or for sequential image builds.
WAITING = ("integration", "molecule")
#: The command prefix for idle priority. It also lowers the autogroup's priority, because Linux may divide CPU time
#: between sessions before it considers scheduling classes.
IDLE_PRIORITY = (
    "setsid",
    "sh",
    "-c",
    '{ echo 19 > /proc/self/autogroup; } 2> /dev/null; exec chrt --idle 0 "$@"',
    "sh",
)


class CommandResult(NamedTuple):
    command: list[str]
    code: int
    lines: list[str]


def stages(arguments: list[str]) -> list[str]:
    """The stages to run.

    `proofs` expands to the named groups and those that `--changed [BASE]` or `--due` selects, or else to all groups.
    """
    if "proofs" not in arguments:
        options = {"--fast": FAST, "--quick": list(quick.STAGES), "--rest": ALL, "": ALL}
        return options.get(" ".join(arguments), arguments)
    words, selected = [word for word in arguments if word not in ("--list", "--resume", "--due")], None
    if "--changed" in words[words.index("proofs") :]:
        position = words.index("--changed")
        selected = affected.groups(affected.changed_files("".join(words[position + 1 : position + 2])))
        del words[position : position + 2]
    if "--due" in arguments:
        selected = (selected or []) + due.groups()
    words = [proofs.ALIASES.get(word, word) for word in words]
    named = [word for word in words if word in proofs.GROUPS]
    groups = [
        f"proofs {name}" for name in dict.fromkeys(named or proofs.GROUPS if selected is None else named + selected)
    ]
    return [name for word in words if word not in proofs.GROUPS for name in (groups if word == "proofs" else [word])]


def main(arguments: list[str], usage: str) -> int:
    """Run the chosen stages; 0 when all passed. A stage that fails does not keep the later ones from running."""
    if {"-h", "--help"} & set(arguments):
        print(usage)
        return 0
    return answered(lambda: _main(arguments))


def _main(arguments: list[str]) -> int:
    install = "--no-install" not in arguments
    if not install:
        arguments = [word for word in arguments if word != "--no-install"] or ["policy", "pure", "lint"]
    is_quick = arguments == ["--quick"]
    # See tests/support/missing_programs.py.
    os.environ["HOLDFAST_REQUIRE_PROGRAMS"] = str(int(install and not is_quick))
    os.environ[proofs.RESUME_VARIABLE] = "1" if "--resume" in arguments else ""
    prepare = programs.check_environment if not install else programs.prepare_quick if is_quick else programs.prepare
    if arguments[:1] == ["coverage"]:
        _coverage(arguments[1:], prepare)
    chosen = stages(arguments)
    if unknown := [name for name in chosen if name not in STAGES]:
        choices = ", ".join([*ALL, "proofs", "coverage", "--quick", "--rest"])
        fix = f"choose from {choices} or --fast. bin/test proofs --list shows the groups"
        raise Problem(f"bin/test has no stage or proof group {unknown[0]!r}", fix, code=2)
    earlier = results.latest() if "--resume" in arguments else {}
    reused = [one for name in chosen if (one := earlier.get(name)) and one.result == "passed" and one.fingerprint]
    reused = [one for one in reused if one.fingerprint == _hashed(affected.fingerprint, one.stage)]
    chosen = [name for name in chosen if name not in {one.stage for one in reused}]
    if "--list" in arguments:
        print(proofs.listing([name.removeprefix("proofs ") for name in chosen if name not in ALL]))
    elif chosen:
        after_quick = arguments == ["--rest"] and quick.has_passed()
        commands = {
            name: quick.for_gate(STAGES[name], after_quick) if name in OVERLAPS_QUICK else STAGES[name]
            for name in chosen
        }
        with leftovers.ended_afterwards():
            return _run_stages(commands, reused, prepare)
    else:
        print(results.table(reused) if reused else "No proof group needs to run.")
    return 0


def _prepare(report: Report, prepare: Callable[[Report], str]) -> None:
    with report.step("Install what the tests need") as step, explained("cannot install what the tests need"):
        step.note = prepare(report)


def _coverage(arguments: list[str], prepare: Callable[[Report], str]) -> NoReturn:
    """Continue in .venv's Python, which has coverage.py."""
    _prepare(Report("coverage", 1), prepare)
    sys.stdout.flush()
    os.chdir(paths.ROOT)
    env = playbook.playbook_environment() | {"PYTHONPATH": f"{paths.ROOT}/cli"}
    os.execve(PYTHON, [PYTHON, "-m", "holdfast_cli.dev.branch_coverage", *arguments], env)


def _hashed(digest: Callable[[str], str], stage: str) -> str:
    """A hash by which later runs detect changes that affect a proof group.

    Empty if the result cannot be reused: the stage is not a proof, or this is not a Git checkout.
    """
    with contextlib.suppress(Problem):
        return digest(stage.removeprefix("proofs ")) if stage.startswith("proofs ") else ""
    return ""


@contextlib.contextmanager
def _recorded(stage: str, finished: list[results.Result]) -> Iterator[None]:
    result = results.Result(
        stage,
        results.current_commit(),
        time.strftime("%F %H:%M", time.gmtime()),
        fingerprint=_hashed(affected.fingerprint, stage),
        watched=_hashed(affected.watched, stage),
    )
    started = time.monotonic()
    try:
        yield
        result = result._replace(result="passed")
    except Problem:
        result = result._replace(result="failed")
        raise
    finally:
        finished.append(result._replace(seconds=round(time.monotonic() - started, 1)))
        results.record(finished[-1])
        due.record(stage.removeprefix("proofs "), finished[-1])


def _run_stages(
    commands: dict[str, list[list[str]]], finished: list[results.Result], prepare: Callable[[Report], str]
) -> int:
    chosen = list(commands)
    report = Report("test", len(chosen) + 1)
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # nohup ignores it
        signal.signal(signal.SIGHUP, lambda *_: sys.exit(128 + signal.SIGHUP))
    is_quick = chosen == list(quick.STAGES)
    state = quick.begin() if is_quick else ""
    counts: Counter[str] = Counter()
    passed, failed = [], []
    seconds: defaultdict[str, float] = defaultdict(float)
    background_pool = ThreadPoolExecutor(2)
    try:
        _prepare(report, prepare)
        background: dict[str, list[Future[CommandResult]]] = {}
        for number, name in enumerate(chosen):
            image_build = _prebuild_images() if name == "integration" and "molecule" in chosen[number:] else None
            if name in WAITING:
                for later in takewhile(BACKGROUND.__contains__, chosen[number + 1 :]):
                    background[later] = [
                        background_pool.submit(_command, report, one, prefix=IDLE_PRIORITY) for one in commands[later]
                    ]
            os.environ[proofs.GROUP_VARIABLE] = name.removeprefix("proofs ") if _has_proofs([name]) else ""
            try:
                with _recorded(name, finished), report.step(name) as step:
                    outcomes = _run(report, step, name, commands[name], background, image_build)
                    durations = defaultdict(float) if name in background else seconds
                    step.note = _summarize(name, outcomes, durations, counts)
                passed.append(f"{name} beside them" if name in background else f"{name} {step.seconds:.0f} s")
            except Problem as problem:
                failed.append(f"{name} {step.seconds:.0f} s")
                report.fail(problem)
    except Problem as problem:
        report.fail(problem)
        failed = failed or ["preparation"]
    except KeyboardInterrupt:
        print("\nStopped." + (" To continue, run the same command with --resume." if _has_proofs(chosen) else ""))
        return 130
    finally:
        background_pool.shutdown(wait=False, cancel_futures=True)
        for process in list(report.streaming):  # still running after an interrupt
            _terminate(process)
    if seconds:
        print(
            "\nSlowest tests:",
            *(
                f"{taken:7.1f} s  {test}"
                for taken, test in sorted(((taken, test) for test, taken in seconds.items()), reverse=True)[:10]
            ),
            sep="\n",
        )
    if _has_proofs(one.stage for one in finished):
        print(f"\n{results.table(finished)}")
    minutes = (time.monotonic() - report.started) / 60
    print(
        f"\npassed: {', '.join(passed) or 'nothing'}; failed: {', '.join(failed) or 'nothing'}; "
        f"{minutes:.0f} min in all"
    )
    if not is_quick:
        print(f"{len(passed)} passed, {len(failed)} failed")
        return 1 if failed else 0
    if not failed:
        quick.passed(state)
    # A linter that fails has no count of its own.
    failures = max(len(failed), counts["failed"] + counts["error"] + counts["errors"])
    print(f"{quick.LEFT_OUT}\ntests: {counts['passed']} passed, {failures} failed, {counts['skipped']} skipped")
    return 1 if failed else 0


def _has_proofs(names: Iterable[str]) -> bool:
    return any(name.startswith("proofs ") for name in names)


def _terminate(process: "subprocess.Popen[str]") -> None:
    """Terminate the process, and its process group if it leads one: Ctrl-C does not reach that group."""
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGTERM)
    process.terminate()


def _prebuild_images() -> threading.Thread:
    """Start Docker and build the lab's images in the background, using CPU time that the integration tests leave idle.

    Errors are ignored here. The stage that needs the images hits and reports them.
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


def _command(
    report: Report, command: list[str], on_status: Callable[[str], None] | None = None, prefix: tuple[str, ...] = ()
) -> CommandResult:
    env = playbook.playbook_environment() | {"PYTHONPATH": f"{paths.ROOT}/app/src", "PY_COLORS": "0", "NO_COLOR": "1"}
    lines: list[str] = []

    def on_line(line: str) -> None:
        lines.append(line)
        if on_status:
            on_status(line.strip()[:60])

    return CommandResult(
        command, report.stream([*prefix, *command], on_line, cwd=paths.ROOT, env=env, stdin=subprocess.DEVNULL), lines
    )


def _run(
    report: Report,
    step: Step,
    name: str,
    commands: list[list[str]],
    background: dict[str, list[Future[CommandResult]]],
    image_build: threading.Thread | None,
) -> Iterable[CommandResult]:
    """Run a stage's commands, or wait for them if they were already started in the background."""

    def run(command: list[str]) -> CommandResult:
        if command[: len(ALONE)] == ALONE:
            wait([one for stage in background.values() for one in stage])
            if image_build:
                image_build.join()
        return _command(report, command, step.say)

    if name in background:
        return [one.result() for one in background[name]]
    return ThreadPoolExecutor(2).map(run, commands) if name in IN_PAIRS else map(run, commands)


def _summarize(
    name: str, outcomes: Iterable[CommandResult], seconds: defaultdict[str, float], totals: Counter[str]
) -> str:
    """Return the stage's test counts, add them to `totals`, and add its slowest tests' durations to `seconds`.

    Raises Problem if a command failed.
    """
    failures, counts = [], []
    for command, code, lines in outcomes:
        for took in filter(None, (DURATION.match(line.strip()) for line in lines)):
            seconds[took[2]] += float(took[1])
        if name not in ("lint", "ruff and mypy"):
            counts += COUNTS.findall(lines[-1] if lines else "")
        if code != 0:
            shown = " ".join(Path(word).name if word.startswith("/") else word for word in command)
            failures.append(f"$ {shown}   (exit code {code})\n{why(lines)}")
            if command[:2] == proofs.LAB:  # the remaining commands would find no lab, or another checkout's
                break
    for number, outcome in map(str.split, counts):
        totals[outcome] += int(number)
    if failures:
        raise Problem(
            f"{name}: {len(failures)} of {len(STAGES[name])} commands failed",
            f"fix it and run bin/test {'--quick' if name in quick.STAGES else name}",
            "\n".join(failures),
        )
    return ", ".join(counts) or "ok"


def why(lines: list[str]) -> str:
    """An excerpt of the output: its last lines, and any earlier failure lines, because Molecule continues long after a
    failure.
    """
    earlier = [line[:200] for line in lines[:-30] if FAILURE_LINE.match(line)]
    return "\n".join([*earlier[:30], last_lines("\n".join(lines), 30)])
