"""No command drops a repeated option in silence, and a mistaken command names the right one."""

import json
import re
import subprocess

import pytest
from holdfast import cli
from holdfast.options import Parser

from tests.support import ROOT
from tests.support.service.drill_files import dated

PLAIN_PARSER = re.compile(r"ArgumentParser\(|class \w+\((argparse\.)?ArgumentParser\)")


def deploy(*arguments):
    return subprocess.run([ROOT / "bin/holdfast-deploy", *arguments], capture_output=True, text=True)


def test_every_command_uses_the_shared_parser():
    files = [file for folder in ("app/src", "cli", "client/src") for file in (ROOT / folder).rglob("*.py")]
    plain = {file.name for file in files if PLAIN_PARSER.search(file.read_text())}
    assert plain == {"options.py", "idle.py"}  # the parser itself, and a script without options


@pytest.mark.parametrize(("values", "warned"), [("2", False), ("22", False), ("23", True), ("12", True), ("21", True)])
def test_the_last_value_counts_with_a_warning_if_another_is_lost(values, warned, capsys):
    parser = Parser()
    parser.add_mutually_exclusive_group().add_argument("--size", default="1")
    parser.parse_args(["--size=9"])
    assert parser.parse_args([f"--size={value}" for value in values]).size == values[-1]
    assert ("--size" in capsys.readouterr().err) is warned


def test_the_client_has_the_same_parser():
    """It is a copy, because the client is a package without dependencies."""
    assert (ROOT / "client/src/holdfast_client/options.py").read_text() == (
        ROOT / "app/src/holdfast/options.py"
    ).read_text()


def test_the_rule_reaches_nested_subcommands(capsys):
    cli.arguments_parser().parse_args(["evidence", "metrics", "root", "--out=a", "--out=b"])
    assert "--out" in capsys.readouterr().err


def test_the_report_adds_up_directories_and_counts_a_shared_run_once(tmp_path):
    for name in "ab":
        (tmp_path / name).mkdir()
    runs = {dated(tmp_path / name, f"2025-01-0{day}").name for name, day in ("a1", "a2", "b3")}
    dated(tmp_path / "b", "2025-01-02", verdict="interrupted", ended=None)
    deploy("report", f"--records={tmp_path}/a", f"--records={tmp_path}/b", "--from=2025-01-01", f"--out={tmp_path}")
    [report] = tmp_path.glob("*.json")
    found = json.loads(report.read_text())["runs"]
    assert sorted(run["run"] for run in found) == sorted(runs)
    assert {run["verdict"] for run in found} == {"passed"}


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("tokens revoke billing -i prod", "token revoke billing -i prod"),
        ("tokens -i add list", "token list -i add"),
        ("token -i prod list", "token list -i prod"),
        ("token -i prod", "tokens -i prod"),
        ("run tokens -i prod", "tokens"),
    ],
)
def test_a_mistaken_command_names_the_one_that_was_meant(typed, meant):
    done = deploy(*typed.split())
    assert done.returncode != 0
    assert f"holdfast-deploy {meant}\n" in done.stdout + done.stderr
