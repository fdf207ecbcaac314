"""Tries a deployment's secrets everywhere, to show which of them a rotation has retired."""

import requests

from tests.support.lab.ports import open_registry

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
        return self.lab.vault()[f"vault_{name}"]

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
            "registry": {self._registry_status()},
            "session": {response.get("read_your_writes", True) for response in sessions},
            **{user: {self.redis(host, user, self.secrets[name]) for host in hosts} for user, name in USERS.items()},
        }

    def _status(self, url: str, token: str) -> int:
        response = requests.get(
            f"{url}/read/rotation", headers={"Authorization": f"Bearer {token}"}, verify=self.lab.ca_file, timeout=5
        )
        return response.status_code

    def _registry_status(self) -> int:
        login = ("holdfast", self.secrets["registry_password"])
        with open_registry(self.lab) as (address, port):
            return self.lab.client(None).get(f"https://{address}:{port}/v2/", auth=login, timeout=5).status_code
