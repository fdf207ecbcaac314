"""Every secret and host certificate is rotated. Old secrets work until stage=drop, and are rejected afterwards."""

import hashlib

import pytest

from tests.support.lab import rotations
from tests.support.lab.background_load import assert_no_write_lost
from tests.support.lab.certificates import all_serials, container_start_times, renewed
from tests.support.lab.journey import assert_no_failover, recall, remember
from tests.support.lab.old_secrets import USERS, OldSecrets
from tests.support.lab.watched import no_new_alerts

pytestmark = pytest.mark.usefixtures("load")

ALL_ACCEPTED = {"token": {200}, "registry": {200}, "session": {True}} | {user: {"OK"} for user in USERS}


def test_drop_stage_is_refused_before_use(user):
    remember("secrets", old := OldSecrets(user))
    assert "stage=use first" in user.runbook("rotate_secrets", stage="drop", confirm="drop", fails=True)
    assert old.responses() == ALL_ACCEPTED


def test_new_secrets_are_used_and_old_ones_accepted(user):
    """The first run is killed during the rollout. The second resumes with the same new values."""
    old, command = recall("secrets"), user.runbook_command("rotate_secrets", stage="use", confirm="use")
    with rotations.load(user, figure="rotating every secret, interrupted once"):
        rotations.kill_at(
            "Start one container per mode at a time", [user.deploy, *command, "-v"], **user.process_options
        )
        begun = user.vault()
        assert begun["vault_rotation"]["stage"] == "accept" and old.responses() == ALL_ACCEPTED
        user.run_cli(*command)
    user.hands_out_the_token()
    for name in [*USERS.values(), "registry_password", "app_secret_key"]:
        assert old.current(name) != old.secrets[name]
    assert old.current("app_secret_key") == begun["vault_app_secret_key_previous"], (
        "the killed run's values must be reused"
    )
    assert {user.token(role) for role in old.tokens}.isdisjoint(old.tokens.values())
    assert old.responses() == ALL_ACCEPTED | {"registry": {401}}
    assert_no_failover(user)


def test_completed_stage_cannot_be_repeated(user):
    assert "stage=drop" in user.runbook("rotate_secrets", stage="use", confirm="use", fails=True)


def test_old_secrets_are_refused_after_the_drop_stage(user):
    old = recall("secrets")
    with rotations.load(user, figure="dropping the old secrets"), no_new_alerts(user):
        output = user.run_cli(*user.runbook_command("rotate_secrets", stage="drop", confirm="drop"), "-v")
    assert not [
        secret
        for secret in [*old.secrets.values(), *old.tokens.values(), old.current("app_secret_key")]
        if secret in output
    ]
    refused = {"token": {401}, "registry": {401}, "session": {False}}
    assert old.responses() == refused | {account: {"WRONGPASS"} for account in USERS}
    for account, name in USERS.items():
        assert old.redis("lab-a1", account, old.current(name)) == "OK"
    assert {entry["name"]: entry["sha256"] for entry in user.vault()["vault_app_api_tokens"]} == {
        name: hashlib.sha256((user.state_directory / "tokens" / name).read_bytes()).hexdigest()
        for name in ("successor", "write", "admin", "runbooks")
    }
    assert_no_failover(user)


def test_leaf_certificates_are_renewed_without_restarting_a_container(user):
    before, since = all_serials(user), container_start_times(user)
    with rotations.load(user, figure="renewing every certificate"), no_new_alerts(user):
        user.runbook("rotate_certificates", renew="leaves", confirm="leaves")
    assert renewed(before, all_serials(user))
    assert container_start_times(user) == since
    assert_no_failover(user)
    assert_no_write_lost(user)
