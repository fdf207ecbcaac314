"""`holdfast-deploy report`: collects the run records with playbooks/records.yml, then runs `holdfast evidence period`
on them.
"""

import json
import shlex
import subprocess
import tempfile
from datetime import date
from pathlib import Path

from holdfast.options import Parser
from holdfast_ops import paths
from holdfast_ops.environment import ansible
from holdfast_ops.errors import Problem, last_lines

ABOUT = (
    "Write a period's drills, restore tests, incidents and gaps to recovery-FROM-TO.html and .json. "
    "Days are UTC, and inclusive."
)
NOTES = (
    "Other options, such as --ask-vault-pass, go to ansible-playbook. Exit code 3: "
    "the report was written, and the evidence has gaps."
)


def main(arguments: list[str], name: str, env: dict[str, str]) -> int:
    """Run `report`. `name` is the program name to show in messages."""
    parser = Parser(f"{name} report", description=ABOUT, epilog=NOTES, allow_abbrev=False)
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument(
        "-i", "--inventory", action="append", help="first collect the records from this inventory's hosts"
    )
    source.add_argument(
        "--records",
        action="append",
        metavar="DIR",
        help="read this evidence directory, and contact no host; may be repeated",
    )
    parser.add_argument("--from", dest="first", type=day, required=True, metavar="YYYY-MM-DD")
    parser.add_argument("--to", dest="last", type=day, default=date.max, metavar="YYYY-MM-DD", help="default: today")
    parser.add_argument("--out", default=".", metavar="DIR", help="default: the current directory")
    about = "another name that the inventory's directory has had, whose runs count too; may be repeated"
    parser.add_argument("--alias", action="append", default=[], metavar="NAME", help=about)
    given, rest = parser.parse_known_args(arguments)
    if rest and not given.inventory:
        parser.error(f"unrecognized arguments: {shlex.join(rest)}")
    records = (
        _collect([*(f"--inventory={path}" for path in given.inventory), *rest], name, env)
        if given.inventory
        else given.records
    )
    records += [f"--alias={alias}" for alias in given.alias]
    period = ["evidence", "period", f"--from={given.first}", f"--to={given.last}", f"--out={given.out}", *records]
    return subprocess.call(
        [ansible("python"), "-P", "-m", "holdfast", *period], env=env | {"PYTHONPATH": f"{paths.ROOT}/app/src"}
    )


def day(text: str) -> date:
    """Parse a YYYY-MM-DD date. This wrapper exists because argparse shows the function's name in its error message."""
    return date.fromisoformat(text)


def _collect(options: list[str], name: str, env: dict[str, str]) -> list[str]:
    """Collect the run records from the hosts, and return the arguments for `holdfast evidence period`.

    A host that fails is listed in the report and does not fail the command.
    """
    print("Collecting records from the hosts ...", flush=True)
    retry = f"{name} records {shlex.join(options)}"
    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory, "result.json")
        playbook = [
            f"{paths.ROOT}/playbooks/records.yml",
            *options,
            "-e",
            json.dumps({"records_result_file": str(file)}),
        ]
        done = subprocess.run(
            [ansible("ansible-playbook"), *playbook], env=env, stdout=subprocess.PIPE, text=True, errors="replace"
        )
        if not file.exists():
            raise Problem(
                "could not collect the records", "fix the error above, or use --records DIR", last_lines(done.stdout)
            )
        result = json.loads(file.read_text())
    if result["failed"]:
        print(f"Some hosts failed. To see why, run: {retry}", flush=True)
    return [
        f"--inventory={result['inventory']}",
        *(f"--alias={source}" for source in result["sources"]),
        *(f"--address={address}" for address in result["addresses"]),
        *(f"--unreachable={host}" for host in result["failed"]),
        result["directory"],
    ]
