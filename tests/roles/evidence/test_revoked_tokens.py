"""If a revoked token reappears in the inventory, only the runs that would deploy it are refused."""

import json
import re
import shutil
import sys
from unittest.mock import Mock

import pytest

from tests.support.git_clones import commit, git
from tests.support.loaded_ansible import playbook
from tests.support.programs import succeeded
from tests.support.role_modules import load
from tests.support.runs import REASON, Runs, runbook_with

SITE = "[{hosts: 'one:two', tasks: [{ansible.builtin.import_role: {name: evidence, tasks_from: deployed}}]}]"
VAULT = "prod/group_vars/all/vault.yml"


@pytest.fixture
def place(tmp_path):
    Runs(tmp_path)
    (tmp_path / "site.yml").write_text(SITE)
    (tmp_path / VAULT).parent.mkdir(parents=True)
    (tmp_path / VAULT).with_name("app.yml").write_text("app_api_tokens: '{{ vault_app_api_tokens }}'")
    (tmp_path / "hosts.yml").rename(tmp_path / "prod/hosts.yml")
    return tmp_path


def store(place, names):
    (place / VAULT).write_text(
        json.dumps({"vault_app_api_tokens": [{"name": name, "sha256": name * 64} for name in names]})
    )


def run(place, file="site.yml"):
    return playbook(
        place / file, "-i", place / "prod", "-e", REASON, "-econfirm=east", "-eticks=0", "-eaccept_stale_checkout=true"
    )


def test_hosts_remember_a_revocation_without_git_and_through_a_downgrade(place):
    for names in ("ab", "a"):
        store(place, names)
        succeeded(run(place))
    store(place, "ab")
    shutil.rmtree(place / "locks/one")  # simulate a replaced host, which has no record of the revocation
    # release 0.2.0 overwrites this file
    (place / "locks/two/deployed.json").write_text('{"source": "anna", "commit": "", "time": 1}')
    refused = run(place)
    assert refused.returncode == 2 and "token revoke b" in refused.stdout, refused.stdout
    (place / VAULT).with_name("kept.yml").write_text(re.findall("`(reinstated_tokens.*?)`", refused.stdout)[0])
    succeeded(run(place))


@pytest.mark.long
@pytest.mark.parametrize("fault", ["revert", "copy"])
def test_a_reverted_or_copied_vault_blocks_only_runs_that_deploy_tokens(place, fault):
    for names in ("ab", "a"):
        store(place, names)
        commit(place / "prod")
    if fault == "revert":
        git(place / "prod", "revert", "--no-edit", "HEAD")
    else:
        shutil.copy(place / VAULT, (place / VAULT).with_name("vault_LOCAL_42.yml"))
    assert run(place).returncode == 2
    applies = {"applies_inventory": True}
    for properties, code in [(applies, 2), (applies | {"emergency": True}, 2), ({"needs_current_checkout": True}, 0)]:
        (place / "runbooks/move.yml").write_text(runbook_with(**properties))
        done = run(place, "runbooks/move.yml")
        assert done.returncode == code and not list(place.glob("locks/*/runbook.lock")), done.stdout
        assert (
            "vault_LOCAL_42.yml" in done.stderr if fault == "copy" else ("token revoke b" in done.stdout) == bool(code)
        )


def test_a_run_that_began_before_a_revocation_cannot_record_its_tokens(tmp_path):
    module = load("evidence", "deployed_checkout")

    def record(tokens, seen):
        params = {"path": tmp_path / "deployed.json", "checkout": {"source": "anna"}}
        params |= {"tokens": tokens, "checked": {"tokens": seen}}
        module.AnsibleModule = lambda **_: Mock(params=params, check_mode=False, fail_json=lambda msg: sys.exit(msg))
        module.main()

    record(["a", "b"], seen=[])
    record(["a"], seen=["a", "b"])
    before = {file: file.read_text() for file in tmp_path.iterdir()}
    with pytest.raises(SystemExit, match="checkout"):
        record(["a", "b"], seen=["a", "b"])
    assert {file: file.read_text() for file in tmp_path.iterdir()} == before
