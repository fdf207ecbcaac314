"""How holdfast-deploy and bin/lab read their arguments, and what production code may import."""

import modulefinder
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from holdfast_cli.deploy import main as deploy
from holdfast_cli.lab import hosts
from holdfast_cli.lab import main as lab
from holdfast_ops import paths

from tests.support import ROOT


def run_cli(line: str) -> subprocess.CompletedProcess[str]:
    program, *words = line.split()
    return subprocess.run([sys.executable, ROOT / "bin" / program, *words], capture_output=True, text=True)


@pytest.mark.parametrize(
    ("line", "code", "shown"),
    [
        ("holdfast-deploy", 0, "dr_failover"),
        ("holdfast-deploy help", 0, "vault-password"),
        ("holdfast-deploy run --help", 0, "dr_failback"),
        ("holdfast-deploy -i mine site", 1, "'-i'"),
        ("holdfast-deploy run -i mine", 1, "dr_failover"),
        ("lab help", 0, "status"),
        ("lab --json", 2, "bin/lab --help"),
    ],
)
def test_help_and_unknown_commands(line, code, shown):
    done = run_cli(line)
    assert done.returncode == code and shown in done.stdout, done


@pytest.mark.parametrize(
    ("line", "runs"),
    [
        ("site --version", "playbooks/site.yml --version"),
        ("site.yml -i x --check", "playbooks/site.yml -i x --check"),
        ("playbooks/health.yml -h", "playbooks/health.yml -h"),
        ("run dr_follow.yml --version", "runbooks/dr_follow.yml --version"),
        ("runbooks/dr_follow.yml -vi x --", "runbooks/dr_follow.yml -vi x --"),
        ("lab ssh lab-a1 ls -h", "bin/lab ssh lab-a1 ls -h"),
    ],
)
def test_remaining_arguments_are_passed_through_unchanged(monkeypatch, line, runs):
    monkeypatch.setattr(os, "environ", dict(os.environ))
    monkeypatch.setattr(os, "execve", lambda _program, words, _environment: sys.exit(" ".join(words)))
    monkeypatch.setattr(sys, "argv", ["holdfast-deploy", *line.split()])
    with pytest.raises(SystemExit) as ran:
        deploy.main()
    assert ran.value.code.endswith(f"{ROOT}/{runs}")


def test_lab_ssh_leaves_options_to_the_remote_command(monkeypatch, tmp_path, capfd):
    monkeypatch.setattr(paths, "STATE", tmp_path)
    monkeypatch.setattr(
        hosts, "read_inventory", lambda: hosts.Lab("", "admin", [hosts.Host("lab-a1", "127.0.0.1", "a", "east", True)])
    )
    monkeypatch.setattr(hosts, "ssh_command", lambda *_: ["sh", "-c", 'echo "$*"; exit 7', "ssh"])
    assert lab.main(["ssh", "lab-a1", "df", "-h", "--version", "--", "/"], "") == 7
    assert capfd.readouterr().out == "df -h --version -- /\n"


def lab_code_imported_by_deploy(cli: Path) -> list[str]:
    """Return the lab and dev modules that holdfast_cli.deploy imports, even indirectly or inside functions."""
    finder = modulefinder.ModuleFinder([str(cli)])
    for module in cli.glob("holdfast_cli/deploy/*.py"):
        finder.import_hook(f"holdfast_cli.deploy.{module.stem}")
    return [name for name in finder.modules if name.startswith(("holdfast_cli.lab", "holdfast_cli.dev"))]


def test_deploy_imports_no_lab_or_development_code(tmp_path):
    assert lab_code_imported_by_deploy(ROOT / "cli") == []
    control = shutil.copytree(ROOT / "cli", tmp_path / "cli")
    with (control / "holdfast_cli/progress.py").open("a") as shared:
        shared.write("def late():\n    from .lab import hosts\n")
    assert "holdfast_cli.lab.hosts" in lab_code_imported_by_deploy(control)
