"""`holdfast-deploy upkeep`: routine maintenance as one command for a scheduler.

Each step is a holdfast-deploy command in a process of its own, so the output shows how to repeat it.
"""

import argparse
import json
import shlex
import signal
import subprocess
import sys
from typing import NamedTuple

from holdfast.options import Parser
from holdfast_ops import paths

#: Health findings that do not stop upkeep: it resolves them itself, they are reminders of other routine work, or their
#: cause is outside Holdfast.
ROUTINE = [
    "AcmeOrderFails",
    "Certificate*",
    "DrillOverdue",
    "ImageUpdatesPending",
    "LogForwardingFails",
    "RebootPending",
    "UpkeepOverdue",
]


class Step(NamedTuple):
    title: str
    command: list[str]
    exit_code: int
    failure: str


STEPS = [
    Step(
        "Check health",
        ["health", "-e", json.dumps({"health_ignored": ROUTINE})],
        3,
        "The system is not healthy. Nothing was changed.",
    ),
    Step(
        "Rebuild outdated images", ["images", "-e", "images_refresh=true"], 4, "The running containers are unchanged."
    ),
    Step(
        "Roll out",
        ["run", "deploy", "-e", 'reason="scheduled upkeep"'],
        5,
        "The runbook's summary says whether it rolled back.",
    ),
    Step("Apply the inventory", ["site"], 6, "Hosts may be partly updated."),
    Step("Remove superseded images", ["prune_images"], 6, "The updates are deployed."),
    Step("Run the checklist", ["verify"], 7, "The updates are deployed, but the checklist has failed."),
    Step(
        "Record the success",
        ["monitoring", "--tags", "upkeep", "-e", "upkeep_succeeded=true"],
        6,
        "The updates are deployed.",
    ),
]
ABOUT = """Routine maintenance for a scheduler. It never prompts, and stops at the first step that fails.
Afterwards, commit and push the inventory, whatever the exit code."""


def main(arguments: list[str], name: str) -> int:
    """Run `upkeep`. `name` is the program name to show in messages."""
    steps = "\n".join(f"  {step.exit_code}  {step.title}" for step in STEPS)
    epilog = f"steps, with the exit code if they fail:\n{steps}"
    formatter = argparse.RawDescriptionHelpFormatter
    parser = Parser(f"{name} upkeep", description=ABOUT, epilog=epilog, formatter_class=formatter, allow_abbrev=False)
    parser.add_argument("-i", "--inventory", action="append", required=True)
    parser.add_argument("-e", "--extra-vars", action="append", metavar="NAME=VALUE", help="passed to every step")
    parser.parse_args(arguments)
    for number, step in enumerate(STEPS, 1):
        words = [*step.command, *arguments]
        typed = f"{name} {shlex.join(words)}"
        print(f"\n== Upkeep {number}/{len(STEPS)}: {step.title}\n== {typed}", flush=True)
        code, received = _run([sys.executable, str(paths.ROOT / paths.DEPLOY), *words])
        if received:
            print(f"\nUpkeep was interrupted at '{step.title}'. To resume, run: {name} upkeep {shlex.join(arguments)}")
            return 128 + received
        if code != 0:
            print(
                f"\nUpkeep stopped at '{step.title}'. {step.failure}\n"
                f"Fix the cause above. To repeat this step alone, run: {typed}"
            )
            return step.exit_code
    print("\nUpkeep succeeded. Commit and push the inventory if it has changed.")
    return 0


def _run(command: list[str]) -> tuple[int, int]:
    """Run the command. Return its exit code, and the signal that this process received meanwhile (0 if none)."""
    received = 0

    def stop(number: int, _frame: object) -> None:
        nonlocal received
        received = number
        if number == signal.SIGTERM:  # SIGINT needs no forwarding: the terminal also sends it to the command
            process.terminate()

    with subprocess.Popen(command, stdin=subprocess.DEVNULL) as process:
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, stop)
        return process.wait(), received
