"""Every name in released_names.yml still exists, because users' scripts, inventories and dashboards depend on it."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from holdfast.cli import arguments_parser

from tests.policy.rules import break_tree
from tests.support import ROOT
from tests.support.public_names import load

#: The negative control: a scope, a name in it, and the files in which to rename it.
RENAMES = [
    ("holdfast repair", "--suspect", "app/src/holdfast/cli.py"),
    ("holdfast-deploy init", "--jump-host", "cli/holdfast_cli/deploy/init.py"),
    ("runbook restore_key", "max_keys", "runbooks/restore_key.yml"),
    ("role edge", "maxconn", "roles/edge/meta/*.yml"),
    ("role dns_failover entry points", "observe_there", "roles/dns_failover/meta/*.yml"),
    ("settings", "DRAIN_SEC", "app/src/**/*.py"),
    ("route /v1/kv/{key}", "PUT.If-Match", "app/src/holdfast/server/*.py"),
    ("metrics", "app_request_latency_seconds", "app/src/holdfast/telemetry/*.py"),
    ("events", "LWW_DISCARDED", "app/src/**/*.py"),
    ("alerts", "QuorumLost", "roles/monitoring/files/rules.yml"),
    ("client Client", "put.if_absent", "client/src/**/*.py"),
]


def lost_names(root: Path) -> set[tuple[str, str]]:
    env = os.environ | {"PYTHONPATH": "app/src:cli:client/src:lib"}
    current = yaml.safe_load(
        subprocess.check_output([sys.executable, "tests/support/public_names.py"], cwd=root, env=env)
    )
    released = load(ROOT / "tests/policy/released_names.yml")
    return {
        (scope, name)
        for scope, names in released.items()
        for name in set(names.split()) - set(current.get(scope, "").split())
    }


def test_no_released_name_is_lost():
    lost = lost_names(ROOT)
    assert not lost, "\n".join(f"{scope}: {name}" for scope, name in sorted(lost))


def test_a_renamed_or_deleted_name_is_reported(tmp_path):
    for folder in ("app/src", "bin", "cli", "client/src", "lib", "playbooks", "roles", "tests/support"):
        shutil.copytree(ROOT / folder, tmp_path / folder, symlinks=True)
    (tmp_path / ".venv").symlink_to(ROOT / ".venv")
    break_tree(tmp_path, "runbooks/restore_key.yml", "", (ROOT / "runbooks/restore_key.yml").read_text())
    for _, name, pattern in RENAMES:
        word = name.rpartition(".")[2]
        for path in tmp_path.glob(pattern):
            if word in (text := path.read_text()):
                path.write_text(text.replace(word, word + word[-1]))
    lost = lost_names(tmp_path)
    assert lost >= {(scope, name) for scope, name, _ in RENAMES} | {("runbooks", "deploy")}
    assert ("runbook restore_key", "prefix") not in lost


@pytest.mark.parametrize(
    ("command", "plain", "released"),
    [
        ("probe {} probe.jsonl --changed a", "canary", "judge"),
        ("compare --key k {} ap", "--mode", "--face"),
        ("backup extract --directory restored --key k {} ap", "--mode", "--face"),
        ("region fence --epoch 2 --reason planned {} 10", "--wait-for-replicas", "--copies"),
        ("region replay lost.jsonl {} west", "--from-region", "--of"),
        ("health {}", "--combine-hosts", "--of-hosts"),
        ("slow {} --out a1", "--combine-hosts", "--of-hosts"),
    ],
)
def test_an_alias_parses_like_the_released_name(command: str, plain: str, released: str) -> None:
    parse = arguments_parser().parse_args
    assert parse(command.format(plain).split()) == parse(command.format(released).split())
