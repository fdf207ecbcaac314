"""bin/drills: repeated failover and failback drills on the lab, with preloaded keys and summary statistics."""

import argparse
import json
import subprocess
from collections.abc import Callable
from pathlib import Path

from holdfast.options import Parser
from holdfast_ops.errors import Problem

from ..lab import drill, hosts
from ..progress import Report, Step, answered
from . import drill_keys, drill_numbers
from .drill_numbers import Drill

#: The drill's client stops by itself after this long, which is more than a failback with two million keys takes.
CLIENT_SECONDS = 3600


def arguments(given: list[str], usage: str) -> argparse.Namespace:
    parser = Parser("bin/drills", description=usage, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument(
        "--count", type=_integer_between(1, 1000), default=10, help="rounds of a failover and a failback (%(default)s)"
    )
    parser.add_argument(
        "--keys",
        type=_integer_between(0, 2_000_000),
        default=1_000_000,
        help="keys to load before the first round (%(default)s)",
    )
    parser.add_argument(
        "--writes-per-second",
        type=_integer_between(2, 2000),
        default=200,
        help="rate of the measuring client, split evenly between CP and AP (%(default)s)",
    )
    parser.add_argument("--json", type=_output_file, metavar="FILE", help="write all results to FILE, replacing it")
    return parser.parse_args(given)


def _integer_between(minimum: int, maximum: int) -> Callable[[str], int]:
    def number(text: str) -> int:
        if not text.isascii() or not text.isdigit() or not minimum <= int(text) <= maximum:
            raise argparse.ArgumentTypeError(f"{text!r} is not an integer from {minimum} to {maximum}")
        return int(text)

    return number


def _output_file(text: str) -> Path:
    if Path(text).is_dir() or not Path(text).absolute().parent.is_dir():
        raise argparse.ArgumentTypeError(f"{text!r} is not a file in an existing directory")
    return Path(text)


def main(given: list[str], usage: str) -> int:
    args = arguments(given, usage)
    try:
        return answered(lambda: _run(args))
    except KeyboardInterrupt:
        print(
            "\nInterrupted. sudo bin/lab create restores power; "
            "bin/drills then checks the lab and says how to continue."
        )
        return 130


def _run(args: argparse.Namespace) -> int:
    lab, home, other = drill.regions()
    if home != lab.active_at_first:
        fix = f"sudo bin/lab create, then sudo bin/holdfast-deploy run dr_failback -e to={other} -e reason=lab-repair"
        raise Problem(f"{home} is active, but these measurements start from {other}", fix)
    done: list[Drill] = []
    report = Report("drills", 2 * args.count + 1)
    try:
        with report.step(f"Load {args.keys} keys") as step:
            step.note = _load(lab, home, other, args.keys, step)
        for number in range(1, args.count + 1):
            _round(report, lab, (home, other), args, f"{number} of {args.count}", done)
    except (Problem, OSError, subprocess.SubprocessError) as problem:
        report.fail(problem if isinstance(problem, Problem) else Problem(str(problem), drill.REPAIR))
        return 1
    finally:
        _end(done, args)
    return 0 if drill_numbers.held(done) else 1


def _end(done: list[Drill], args: argparse.Namespace) -> None:
    print("\n" + drill_numbers.text(done))
    for one in done:
        for reason in drill_numbers.broken(one):
            print(f"FAILED {one.evidence}: {reason}")
    if args.json:
        try:
            args.json.write_text(
                json.dumps(drill_numbers.as_json(done, args.keys, args.writes_per_second), indent=1) + "\n"
            )
        except OSError as error:
            raise Problem(
                f"{args.json} cannot be written: {error.strerror}",
                "free some space or choose another file; the results are above",
            ) from None


def _load(lab: hosts.Lab, home: str, other: str, count: int, step: Step) -> str:
    note = drill_keys.load(lab, home, count, step) if count else "none"
    step.say(f"waiting for {other} to catch up")
    drill.wait_in_sync(lab, home, "primary", count)
    drill.wait_in_sync(lab, other, "replica", count)
    return note


def _round(
    report: Report, lab: hosts.Lab, regions: tuple[str, str], args: argparse.Namespace, number: str, done: list[Drill]
) -> None:
    home, other = regions
    client = {"drill_writes_per_second": args.writes_per_second // 2, "drill_seconds": CLIENT_SECONDS}

    def measure(step: Step, runbook: str, to: str, **more: str) -> None:
        run = drill.runbook(report, runbook, to, step.say, **client, **more)
        drill.require_started(run)
        done.append(drill_numbers.read(run.record, run.directory.name))
        step.note = done[-1].verdict
        step.echo(drill_numbers.line(done[-1]))
        drill.expect(lab, to, run)

    with report.step(f"Drill {number}: fail over to {other}") as step:
        measure(step, "dr_failover", other, fault="power")
    with report.step(f"Drill {number}: fail back to {home}") as step:
        step.say(f"restoring power to {home}")
        drill.power_on(report, lab, home)
        drill.wait_in_sync(lab, other, "primary", args.keys)
        drill_keys.verify_sample(lab, args.keys)
        measure(step, "dr_failback", home, replay="none")
        drill.wait_in_sync(lab, home, "primary", args.keys)
        drill.wait_in_sync(lab, other, "replica", args.keys)
        drill_keys.verify_sample(lab, args.keys)
