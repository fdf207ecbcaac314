"""Run the playbooks of two commits in turn on a lab, and print the ratios of their times and the slowest tasks.

It creates its own lab from a clone in .cache/benchmark, so remove any other lab first. With the row `lab`, each turn
starts from empty hosts. Otherwise OLD deploys one lab that both commits use.
"""

import argparse
import filecmp
import json
import os
import sys
import threading
import time
from subprocess import DEVNULL

from holdfast.options import Parser
from holdfast_ops import paths
from holdfast_ops.checkout import git
from holdfast_ops.errors import Problem, last_lines

from ..playbook import COLLECTIONS, playbook_environment
from ..progress import Report, answered
from . import benchmark_numbers as numbers
from . import figures

CLONE = paths.ROOT / ".cache/benchmark"
ROWS = ("lab", "site", "verify", "setting", "drill")
#: The last step of `bin/lab` that does not count. It and those before it build the images and .venv.
PREPARED = "Create the Python environment"


def commit_hash(name: str) -> str:
    if found := git(paths.ROOT, "rev-parse", "--verify", "--short", f"{name}^{{commit}}"):
        return found.strip()
    raise argparse.ArgumentTypeError(f"{name!r} is not a commit")


def arguments(given: list[str]) -> argparse.Namespace:
    parser = Parser("python -m holdfast_cli.dev.benchmark", description=__doc__)
    parser.add_argument("old", type=commit_hash, metavar="OLD", help="the commit to compare with")
    parser.add_argument("new", type=commit_hash, metavar="NEW", help="the commit to measure")
    parser.add_argument("--pairs", type=int, default=2, help="turns for each commit (%(default)s)")
    parser.add_argument("--rows", nargs="+", choices=ROWS, default=ROWS, help="what to measure (all)")
    parser.add_argument("--keep", action="store_true", help="leave the lab up, for the next benchmark to use")
    parser.add_argument("--publish", action="store_true", help="write the results into docs/measured.md")
    args = parser.parse_args(given)
    if args.pairs < 1:
        parser.error("--pairs must be 1 or more")
    return args


def playbook(file: str, **variables: object) -> list[str]:
    # On a shared lab, the older commit deploys after the newer one.
    given = json.dumps(variables | {"accept_stale_checkout": True})
    return [f"{CLONE}/.venv/bin/ansible-playbook", file, "-i", "inventories/lab", "-e", given]


def lab(command: str) -> list[str]:
    return [f"{CLONE}/bin/lab", command]


class Run:
    """Runs a command in the clone, and measures it. Raises Problem if it fails."""

    def __init__(self, report: Report, command: list[str]) -> None:
        self.lines: list[tuple[float, str]] = []
        self.peak_mib = 0.0
        self.started = time.monotonic()
        # Show skipped hosts, or Ansible would print a task's name when it ends instead of when it starts.
        env = playbook_environment() | COLLECTIONS | {"ANSIBLE_DISPLAY_SKIPPED_HOSTS": "true", "PYTHONPATH": ""}
        env["HOLDFAST_PYTHON"] = os.path.realpath(sys.executable)  # both commits run on the same Python
        ended = threading.Event()
        threading.Thread(target=self._watch_memory, args=(report, ended)).start()
        try:
            code = report.stream(command, self._note, cwd=CLONE, env=env, stdin=DEVNULL)
        finally:
            ended.set()
        self.seconds = time.monotonic() - self.started
        self.output = "\n".join(line for _, line in self.lines)
        if code != 0:
            fix = f"fix the error above. `{' '.join(lab('down'))}` removes the benchmark's lab"
            raise Problem(f"{' '.join(command[:2])} failed", fix, last_lines(self.output, 20))

    def _note(self, line: str) -> None:
        self.lines.append((time.monotonic() - self.started, line))

    def _watch_memory(self, report: Report, ended: threading.Event) -> None:
        while not ended.wait(2):
            for process in list(report.streaming):
                self.peak_mib = max(self.peak_mib, numbers.memory_mib(process.pid))


class Side:
    """One of the two commits, with its measurements."""

    def __init__(self, report: Report, commit: str) -> None:
        self.report, self.commit, self.samples = report, commit, numbers.Samples()

    def take_turn(self, rows: list[str]) -> None:
        self.check_out()
        if "lab" in rows:
            self.run(lab("down"))
            run = self.run(lab("up"))
            run.seconds -= next(moment for moment, line in run.lines if PREPARED in line)
            self.record("bin/lab", run)
        elif not (CLONE / ".lab/versions.lock.yml").exists():
            self.run(lab("up"))
        self.site(measured="site" in rows)
        if "verify" in rows:
            # Without a vulnerability scanner, whose time depends on the internet.
            self.record("verify", self.run(playbook("playbooks/verify.yml", verify_scanner="/nonexistent")))
        if "setting" in rows:
            self.change_and_roll_back()
        if "drill" in rows:
            self.drill()

    def check_out(self) -> None:
        """Switch the clone to the commit. It shares this checkout's .venv as long as their requirements are equal."""
        if not CLONE.exists():
            self.report.command(["git", "clone", "--shared", str(paths.ROOT), str(CLONE)])
        self.report.command(["git", "-C", str(CLONE), "checkout", "--force", "--detach", self.commit])
        environment = CLONE / ".venv"
        if environment.is_symlink():
            environment.unlink()
        if environment.exists() or not filecmp.cmp(CLONE / "requirements.txt", paths.ROOT / "requirements.txt"):
            self.run(lab("create"))
        else:
            environment.symlink_to(paths.VENV)

    def site(self, measured: bool) -> None:
        """Bring the lab to this commit, and measure a run that changes nothing."""
        run = self.run(playbook("playbooks/site.yml"))
        if not measured:
            return
        if numbers.recap_total(run.output, "changed"):
            run = self.run(playbook("playbooks/site.yml"))
        if numbers.recap_total(run.output, "changed"):
            raise Problem(f"site.yml of {self.commit} is not idempotent", "look for `changed:` in the log")
        self.record("unchanged site", run)
        self.samples.figures["unchanged site, task results"].append(numbers.task_results(run.output))
        self.samples.figures["unchanged site, peak MiB"].append(run.peak_mib)

    def change_and_roll_back(self) -> None:
        # A new value each time, because site refuses settings that were rolled back.
        value = 5001 + int(time.time()) % 100_000
        self.record("site with a new setting", self.run(playbook("playbooks/site.yml", app_max_staleness_ms=value)))
        self.record("roll_back", self.run(playbook("runbooks/roll_back.yml", to="previous", reason="a benchmark")))

    def drill(self) -> None:
        self.record("bin/lab drill", self.run(lab("drill")))
        record = json.loads(max(CLONE.glob(".lab/evidence/*-dr_failover/record.json")).read_text())
        self.samples.figures["failover RTO, s"].append(record["rto_seconds"])

    def run(self, command: list[str]) -> Run:
        return Run(self.report, command)

    def record(self, name: str, run: Run) -> None:
        self.samples.figures[f"{name}, s"].append(run.seconds)
        self.report.log.write(f"{self.commit} {name}: {run.seconds:.1f} s\n")
        if len(tasks := numbers.task_seconds(run.lines)) > 1:  # bin/lab prints no tasks
            self.samples.tasks[name].append(tasks)


def compare(args: argparse.Namespace) -> int:
    report = Report("benchmark", 2 * args.pairs)
    old, new = Side(report, args.old), Side(report, args.new)
    try:
        for pair in range(args.pairs):
            for side in (new, old) if pair % 2 else (old, new):  # alternate, in case the machine's speed drifts
                with report.step(f"Measure {side.commit}"):
                    side.take_turn(args.rows)
        if args.publish:
            table = "playbooks_linear" if os.environ.get("ANSIBLE_STRATEGY") == "linear" else "playbooks"
            figures.publish(table, *numbers.published_rows(old.samples, new.samples, args.old), commit=args.new)
        if not args.keep:
            Run(report, lab("down"))
    except Problem as problem:
        report.fail(problem)
        return 1
    except KeyboardInterrupt:
        print(f"\nInterrupted. `{' '.join(lab('down'))}` removes the benchmark's lab.")
        return 130
    finally:
        for side in (old, new):
            for name, runs in side.samples.tasks.items():
                print(f"\nSlowest tasks of {name} at {side.commit}:\n{numbers.slowest_tasks(runs)}")
        print(f"\n{numbers.ratios(old.samples, new.samples)}")
    return 0


if __name__ == "__main__":
    sys.exit(answered(lambda: compare(arguments(sys.argv[1:]))))
