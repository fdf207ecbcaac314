"""No Molecule scenario is silently skipped: a scenario runs only if it is named, and Molecule passes one that has no
tests.
"""

import yaml
from holdfast_cli.dev import proofs, tests
from holdfast_cli.dev.commands import ROLE_SCENARIOS, molecule
from holdfast_ops import paths

SCENARIOS = {file.parent.name: yaml.safe_load(file.read_text()) for file in paths.ROOT.glob("molecule/*/molecule.yml")}


def test_every_scenario_runs_in_the_gate_or_a_proof_group():
    commands = tests.STAGES["molecule"] + [command for group in proofs.GROUPS.values() for command in group.commands]
    assert {name for command in commands if command[:2] == molecule() for name in command[3::2]} == set(SCENARIOS)


def test_every_role_scenario_has_tests():
    assert {file.parent.name for file in paths.ROOT.glob("molecule/tests/roles/*/test_*.py")} == set(ROLE_SCENARIOS)


def test_the_other_scenarios_share_the_lab_and_run_after_its_deployment():
    on_lab = {name for name, config in SCENARIOS.items() if config.get("shared_state")}
    assert on_lab == set(SCENARIOS) - set(ROLE_SCENARIOS) and min(on_lab) == "default"
