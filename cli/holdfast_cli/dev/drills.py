"""bin/drills: repeated failover and failback drills on the lab, with preloaded keys and summary statistics."""

import argparse
import json
import subprocess
from collections.abc import Callable
from pathlib import Path

from ..lab import drill, hosts
from ..progress import Problem, Report, Step, answered
from . import drill_keys, drill_numbers
from .drill_numbers import Drill

#: The drill's client stops by itself after this long, which is more than a failback with two million keys takes.
CLIENT_SECONDS = 3600


def arguments(given: list[str], usage: str) -> argparse.Namespace:
    parser = argparse.ArgumentParser("bin/drills", description=usage, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--count", type=_whole(1, 1000), default=10, help="rounds of a failover and a failback (%(default)s)")
    parser.add_argument("--keys", type=_whole(0, 2_000_000), default=1_000_000, help="keys to load before the first round (%(default)s)")
    parser.add_argument(
        "--writes-per-second",
        type=_whole(2, 2000),
        default=200,
        help="rate of the measuring client, split evenly between CP and AP (%(default)s)",
    )
    parser.add_argument("--json", type=_place, metavar="FILE", help="write all results to FILE, replacing it")
    return parser.parse_args(given)


def _whole(least: int, most: int) -> Callable[[str], int]:
    def number(text: str) -> int:
        if not text.isascii() or not text.isdigit() or not least <= int(text) <= most:
            raise argparse.ArgumentTypeError(f"{text!r} is not an integer from {least} to {most}")
        return int(text)

    return number


def _place(text: str) -> Path:
    if Path(text).is_dir() or not Path(text).absolute().parent.is_dir():
        raise argparse.ArgumentTypeError(f"{text!r} is not a file in an existing directory")
    return Path(text)


def main(given: list[str], usage: str) -> int:
    wanted = arguments(given, usage)
    try:
        return answered(lambda: _run(wanted))
    except KeyboardInterrupt:
        print("\nInterrupted. sudo bin/lab create restores power; bin/drills then checks the lab and says how to continue.")
        return 130


def _run(wanted: argparse.Namespace) -> int:
    lab, home, other = drill.regions()
    if home != lab.active_at_first:
        fix = f"sudo bin/lab create, then sudo bin/holdfast-deploy run dr_failback -e to={other} -e reason=lab-repair"
        raise Problem(f"{home} is active, but these measurements start from {other}", fix)
    done: list[Drill] = []
    report = Report("drills", 2 * wanted.count + 1)
    try:
        with report.step(f"Load {wanted.keys} keys") as step:
            step.note = _load(lab, home, other, wanted.keys, step)
        for number in range(1, wanted.count + 1):
            _round(report, lab, (home, other), wanted, f"{number} of {wanted.count}", done)
    except (Problem, OSError, subprocess.SubprocessError) as problem:
        report.fail(problem if isinstance(problem, Problem) else Problem(str(problem), drill.REPAIR))
        return 1
    finally:
        _end(done, wanted)
    return 0 if drill_numbers.held(done) else 1


def _end(done: list[Drill], wanted: argparse.Namespace) -> None:
    print("\n" + drill_numbers.text(done))
    for one in done:
        for why in drill_numbers.broken(one):
            print(f"FAILED {one.evidence}: {why}")
    if wanted.json:
        try:
            wanted.json.write_text(json.dumps(drill_numbers.as_json(done, wanted.keys, wanted.writes_per_second), indent=1) + "\n")
        except OSError as problem:
            raise Problem(
                f"{wanted.json} cannot be written: {problem.strerror}", "free some space or choose another file; the results are above"
            ) from None


def _load(lab: hosts.Lab, home: str, other: str, count: int, step: Step) -> str:
    note = drill_keys.load(lab, home, count, step) if count else "none"
    step.say(f"waiting for {other} to catch up")
    drill.wait_in_sync(lab, home, "primary", count)
    drill.wait_in_sync(lab, other, "replica", count)
    return note


def _round(report: Report, lab: hosts.Lab, regions: tuple[str, str], wanted: argparse.Namespace, number: str, done: list[Drill]) -> None:
    home, other = regions
    client = {"drill_writes_per_second": wanted.writes_per_second // 2, "drill_seconds": CLIENT_SECONDS}

    def measure(step: Step, runbook: str, to: str, **more: str) -> None:
        run = drill.runbook(report, runbook, to, step.say, **client, **more)
        done.append(drill_numbers.read(run.record, run.directory.name))
        step.note = done[-1].verdict
        step.echo(drill_numbers.line(done[-1]))
        drill.expect(lab, to, run)

    with report.step(f"Drill {number}: fail over to {other}") as step:
        measure(step, "dr_failover", other, fault="power")
    with report.step(f"Drill {number}: fail back to {home}") as step:
        step.say(f"restoring power to {home}")
        drill.power_on(report, lab, home)
        drill.wait_in_sync(lab, other, "primary", wanted.keys)
        drill_keys.look(lab, wanted.keys)
        measure(step, "dr_failback", home, replay="none")
        drill.wait_in_sync(lab, home, "primary", wanted.keys)
        drill.wait_in_sync(lab, other, "replica", wanted.keys)
        drill_keys.look(lab, wanted.keys)
