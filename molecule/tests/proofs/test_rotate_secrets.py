"""Rotates every secret of the lab under load. Old values work until stage=drop, and are rejected afterwards."""

import hashlib

import pytest
import requests
from holdfast_ops import paths

from tests.support.lab.clients import vault
from tests.support.lab.rotations import killed, load, refused, runbook
from tests.support.lab.watched import no_new_alerts

USERS = {user: f"redis_node_{user}_password" for user in ("service", "operator", "replica")}


class OldSecrets:
    """The secrets from before the rotation, and a session token signed with the old SECRET_KEY."""

    def __init__(self, lab) -> None:
        self.lab = lab
        self.tokens = {role: lab.token(role) for role in ("read", "write", "admin")}
        self.secrets = {name: self.current(name) for name in [*USERS.values(), "registry_password", "app_secret_key"]}
        lab.client().post(f"{lab.edges[0]['cp']}/write/rotation", data="before", timeout=5).raise_for_status()
        written = lab.client().post(f"{lab.edges[0]['ap']}/write/rotation", data="before", timeout=5)
        self.session = written.headers["X-Session-Token"]

    def current(self, name: str) -> str:
        return vault()[f"vault_{name}"]

    def redis(self, host_name: str, user: str, password: str) -> str:
        """The reply of the host's nodes to AUTH.

        redis-cli runs in each node's container, and reads the password from stdin.
        """
        host, answers = self.lab.host(host_name), set()
        for node in host.check_output("docker ps --format '{{.Names}}' --filter name=^db_g").split():
            done = host.run(f"printf 'auth {user} %s\\n' '{password}' | docker exec --interactive {node} redis-cli")
            answers.add(done.stdout.split()[0])
        return answers.pop() if len(answers) == 1 else str(answers)

    def responses(self) -> dict[str, set[object]]:
        """Try each old secret everywhere, and return the distinct responses by kind of secret."""
        ops = self.lab.hosts["lab-ops1"]["address"]
        hosts = [*self.lab.serving, "lab-dr1"]
        reads = [
            (edge[mode], token) for edge in self.lab.edges for mode in ("cp", "ap") for token in self.tokens.values()
        ]
        sessions = [
            requests.get(
                f"{edge['ap']}/read/rotation",
                headers={"Authorization": f"Bearer {self.lab.token('read')}", "X-Session-Token": self.session},
                verify=self.lab.ca_file,
                timeout=5,
            ).json()
            for edge in self.lab.edges
        ]
        return {
            "token": {self._status(url, token) for url, token in reads},
            "registry": {
                requests.get(
                    f"https://{ops}:5000/v2/",
                    auth=("holdfast", self.secrets["registry_password"]),
                    verify=self.lab.ca_file,
                    timeout=5,
                ).status_code
            },
            "session": {response.get("read_your_writes", True) for response in sessions},
            **{user: {self.redis(host, user, self.secrets[name]) for host in hosts} for user, name in USERS.items()},
        }

    def _status(self, url: str, token: str) -> int:
        response = requests.get(
            f"{url}/read/rotation", headers={"Authorization": f"Bearer {token}"}, verify=self.lab.ca_file, timeout=5
        )
        return response.status_code


@pytest.fixture(scope="module")
def old(lab, registry) -> OldSecrets:
    return OldSecrets(lab)


ALL_ACCEPTED = {
    "token": {200},
    "registry": {200},
    "session": {True},
    "service": {"OK"},
    "operator": {"OK"},
    "replica": {"OK"},
}


def test_drop_stage_is_refused_before_use(old):
    assert "stage=use first" in refused("rotate_secrets", stage="drop", confirm="drop")
    assert old.responses() == ALL_ACCEPTED


def test_new_secrets_are_used_and_old_ones_accepted(lab, old):
    """The first run is killed during the rollout. The second resumes with the same new values."""
    with load(lab):
        killed("rotate_secrets", at="Start one container per mode at a time", stage="use", confirm="use")
        begun = vault()
        assert begun["vault_rotation"]["stage"] == "accept" and old.responses() == ALL_ACCEPTED
        runbook("rotate_secrets", stage="use", confirm="use")
    for name in [*USERS.values(), "registry_password", "app_secret_key"]:
        assert old.current(name) != old.secrets[name]
    assert old.current("app_secret_key") == begun["vault_app_secret_key_previous"], (
        "the killed run's values must be reused"
    )
    assert {lab.token(role) for role in old.tokens}.isdisjoint(old.tokens.values())
    assert old.responses() == ALL_ACCEPTED | {"registry": {401}}


def test_completed_stage_cannot_be_repeated(old):
    assert "stage=drop" in refused("rotate_secrets", stage="use", confirm="use")


def test_old_secrets_are_refused_after_the_drop_stage(lab, old):
    with load(lab), no_new_alerts(lab):
        output = runbook("rotate_secrets", stage="drop", confirm="drop")
    assert not [
        secret
        for secret in [*old.secrets.values(), *old.tokens.values(), old.current("app_secret_key")]
        if secret in output
    ]
    assert old.responses() == {"token": {401}, "registry": {401}, "session": {False}, "service": {"WRONGPASS"}} | {
        user: {"WRONGPASS"} for user in ("operator", "replica")
    }
    for user, name in USERS.items():
        assert old.redis("lab-a1", user, old.current(name)) == "OK"
    listed = vault()["vault_app_api_tokens"]
    assert {entry["name"]: entry["sha256"] for entry in listed} == {
        name: hashlib.sha256((paths.TOKENS / name).read_bytes()).hexdigest() for name in (*old.tokens, "runbooks")
    }
