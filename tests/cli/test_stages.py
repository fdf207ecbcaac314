"""bin/test: selecting and scheduling stages, and reporting their results."""

import re
import shutil
import subprocess
import sys

import pytest
from holdfast_cli import progress
from holdfast_cli.dev import affected, due, programs, proofs, results, tests
from holdfast_ops import paths

from tests.support import ROOT


@pytest.fixture(autouse=True)
def isolated(tmp_path, monkeypatch):
    monkeypatch.setattr(results, "FILE", tmp_path / "results.jsonl")
    monkeypatch.setattr(due, "FILE", tmp_path / "passed.json")
    monkeypatch.setattr(tests, "Report", lambda name, total: progress.Report(name, total, tmp_path))
    monkeypatch.setattr(programs, "prepare", lambda _report: "there")


def test_a_failure_is_shown_even_if_much_output_follows():
    failed = [
        "E   AssertionError: the client did not get through enough requests",
        "FAILED ../tests/zone_loss/test_zone_loss.py::test_other_zones_go_on_without_any_one[lab-b1] - AssertionError",
        "fatal: [lab-ops1]: FAILED! => {}",
    ]
    shown = tests.why(
        ["quiet", *failed, *["ok: [lab-a1]"] * 200, "Molecule executed 8 scenarios (1 failed)"]
    ).splitlines()
    assert shown[:3] == failed
    assert shown[-1] == "Molecule executed 8 scenarios (1 failed)"
    assert len(shown) == 3 + 30, "only the last 30 other lines are shown"


def test_a_failure_line_is_not_repeated():
    line = "FAILED tests/unit/test_x.py::test_y - assert 1 == 2"
    assert tests.why([line, "1 failed in 0.1s"]).splitlines() == [line, "1 failed in 0.1s"]


def test_the_slowest_tests_are_listed_including_their_setup_time(tmp_path, monkeypatch, capsys):
    shutil.copy(ROOT / "tests/cli/samples/slow.py", tmp_path / "test_slow.py")
    monkeypatch.setattr(paths, "LOGS", tmp_path)
    monkeypatch.setitem(tests.STAGES, "unit", [[sys.executable, "-m", "pytest", "-q", "--durations=20", str(tmp_path)]])
    assert tests.main(["unit"], "") == 0
    output = capsys.readouterr().out
    [line] = [line for line in output.splitlines() if "test_slow.py::test_slow" in line]
    assert float(line.split()[0]) >= 0.4
    assert re.search(r"^passed: unit \d+ s; failed: nothing; 0 min in all$", output, re.M), output
    assert output.endswith("1 passed, 0 failed\n")


def test_a_background_stage_can_fail_the_run_and_ends_before_timed_tests(tmp_path, monkeypatch, capsys):
    alone = ["test", "-e", f"{tmp_path}/ended"]
    lint = f"cd {tmp_path}; until [ -e begun ]; do sleep 0.1; done; sleep 0.5; touch ended; chrt --pid $$; exit 3"
    monkeypatch.setattr(tests, "ALONE", alone)
    monkeypatch.setattr(
        tests, "STAGES", {"integration": [["touch", f"{tmp_path}/begun"], alone], "lint": [["sh", "-c", lint]]}
    )
    assert tests.main(["integration", "lint"], "") == 1
    output = capsys.readouterr().out
    assert re.search(r"^passed: integration \d+ s; failed: lint", output, re.M) and "SCHED_IDLE" in output, output


def test_lint_and_simulation_run_in_parallel_with_molecule(tmp_path, monkeypatch, capsys):
    meet = "touch {}; timeout 60 sh -c 'until [ -e {} ]; do sleep 0.1; done'"
    pairs = [("molecule", "lint"), ("lint", "simulation"), ("simulation", "molecule")]
    scripts = {name: meet.format(name, other) for name, other in pairs} | dict.fromkeys(
        ("unit", "integration"), "test ! -e lint"
    )
    scripts["molecule"] += f" && ({meet.format('molecule', 'simulation')})"
    monkeypatch.setattr(tests, "_prebuild_images", lambda: None)
    monkeypatch.setattr(
        tests, "STAGES", {name: [["sh", "-c", f"cd {tmp_path}; {scripts.get(name, 'true')}"]] for name in tests.ALL}
    )
    assert tests.main([], "") == 0
    assert re.search(
        r"molecule \d+ s, simulation beside them, lint beside them; failed: nothing", capsys.readouterr().out
    )


def test_proof_groups_are_chosen_by_name():
    everything = [f"proofs {name}" for name in proofs.GROUPS]
    assert not set(proofs.GROUPS) & set(tests.ALL)
    assert tests.stages(["proofs"]) == everything
    assert tests.stages(["policy", "proofs", "lint"]) == ["policy", *everything, "lint"]
    assert tests.stages(["proofs", "backup", "edge"]) == ["proofs backup", "proofs edge"]
    assert tests.stages(["proofs", "more_zones", "fewer_zones"]) == ["proofs install"]
    assert set(proofs.ALIASES.values()) <= proofs.GROUPS.keys()
    listed = subprocess.check_output([paths.ROOT / "bin/test", "proofs", "--list"], text=True)
    assert [line.split()[0] for line in listed.splitlines()] == list(proofs.GROUPS)
    assert tests.main(["proofs", "bakup"], "") == 2


def test_every_test_that_the_default_run_omits_is_in_a_proof_group():
    named = {
        word for group in proofs.GROUPS.values() for command in group.commands for word in command if "tests/" in word
    }
    named = {word for word in named if not word.startswith("-")}
    assert [word for word in named if not (paths.ROOT / word).exists()] == []
    for file in (
        file for top in ("app/tests", "molecule/tests", "tests") for file in (paths.ROOT / top).rglob("test_*.py")
    ):
        if file.parent.name in ("proofs", "one_file", "journey") or re.search(
            r"pytest\.mark\.(long|first_is_enough)", file.read_text()
        ):
            assert any(file.is_relative_to(paths.ROOT / word) for word in named), file


def test_resume_repeats_only_groups_that_failed_or_whose_files_changed(tmp_path, monkeypatch, capsys):
    fingerprints = dict.fromkeys(("edge", "acme", "year"), "old")
    monkeypatch.setattr(affected, "fingerprint", fingerprints.get)
    for name in fingerprints:
        monkeypatch.setitem(
            tests.STAGES,
            f"proofs {name}",
            [["sh", "-c", f"cd {tmp_path}; echo {name} >> ran; test ! -e {name}.broken"]],
        )

    def run(*options):
        (tmp_path / "ran").write_text("")
        code = tests.main(["proofs", *options, *fingerprints], "")
        table = dict(
            re.findall(rf"^\| (\w+) +\| {results.current_commit()} .*\| (\w+) +\|$", capsys.readouterr().out, re.M)
        )
        return code, (tmp_path / "ran").read_text().split(), table

    passed = dict.fromkeys(fingerprints, "passed")
    (tmp_path / "acme.broken").touch()
    assert run() == (1, ["edge", "acme", "year"], passed | {"acme": "failed"})
    (tmp_path / "acme.broken").unlink()
    fingerprints["year"] = "new"
    results.FILE.write_text('{"stage": "proofs ac\n' + results.FILE.read_text())
    assert run("--resume") == (0, ["acme", "year"], passed)
    assert run("--resume") == (0, [], passed)
    assert run() == (0, ["edge", "acme", "year"], passed)


def test_a_group_is_due_until_it_has_passed_on_the_files_that_it_watches(tmp_path, monkeypatch):
    watched = dict.fromkeys(proofs.GROUPS, "old")
    monkeypatch.setattr(affected, "watched", watched.get)
    for name in proofs.GROUPS:
        monkeypatch.setitem(tests.STAGES, f"proofs {name}", [["test", "!", "-e", f"{tmp_path}/{name}.broken"]])
    monkeypatch.setattr(affected, "fingerprint", watched.get)
    monkeypatch.setattr(results, "current_commit", lambda: "abc-dirty")
    assert tests.main(["proofs", "acme"], "") == 0
    assert due.groups() == list(proofs.GROUPS)
    monkeypatch.setattr(results, "current_commit", lambda: "abc")
    assert tests.main(["proofs", "--due"], "") == 0
    assert tests.stages(["proofs", "--due"]) == []
    watched["year"] = "new"
    (tmp_path / "acme.broken").touch()
    assert tests.main(["proofs", "acme"], "") == 1
    assert tests.stages(["proofs", "--due"]) == ["proofs year", "proofs acme"]


def test_a_merge_conflict_in_the_passes_is_a_usage_error():
    due.FILE.write_text("<<<<<<< HEAD\n{}\n")
    assert tests.main(["proofs", "--due", "--list"], "") == 2


@pytest.mark.parametrize(
    ("arguments", "base", "changed", "groups"),
    [
        ("--changed", "", "README.md", []),
        ("--changed v1 --resume", "v1", "roles/acme/tasks/main.yml", ["tooling", "acme"]),
        ("year --changed --list", "", "README.md", ["year"]),
    ],
)
def test_the_changed_option_adds_proof_groups_to_the_named_ones(monkeypatch, arguments, base, changed, groups):
    monkeypatch.setattr(affected, "changed_files", {base: [changed]}.get)
    assert tests.stages(["proofs", *arguments.split()]) == [f"proofs {name}" for name in groups]


@pytest.mark.parametrize(("options", "expected"), [([], 1), (["--no-install"], 0)])
def test_programs_are_required_unless_no_install_is_given(monkeypatch, options, expected):
    installations = []
    monkeypatch.setenv("HOLDFAST_REQUIRE_PROGRAMS", str(1 - expected))
    monkeypatch.setattr(programs, "prepare", lambda report: installations.append(report) or "")
    monkeypatch.setitem(tests.STAGES, "policy", [["sh", "-c", f"test $HOLDFAST_REQUIRE_PROGRAMS = {expected}"]])
    assert tests.main([*options, "policy"], "") == 0 and len(installations) == expected
