"""Test data and sessions in both modes that must survive an operation on the hosts."""

KEYS = 200


class Stored:
    """Writes and deletes keys, and remembers what reads must return afterwards: the value, or None for a deleted
    key.
    """

    def __init__(self, lab, name: str) -> None:
        self.lab, self.name = lab, name
        self.expected: dict[tuple[str, str], str | None] = {}
        #: The latest session header of each mode.
        self.sessions: dict[str, dict[str, str]] = {}

    def write(self) -> None:
        client = self.lab.client()
        for mode in ("cp", "ap"):
            for number in range(KEYS):
                url, key = self.lab.edges[number % len(self.lab.edges)][mode], f"{self.name}-{number}"
                response = client.post(f"{url}/write/{key}", data=f"{self.name} {number}", timeout=10)
                response.raise_for_status()
                self.expected[mode, key] = f"{self.name} {number}"
                if number % 10 == 0:
                    client.delete(f"{url}/write/{key}", timeout=10).raise_for_status()
                    self.expected[mode, key] = None
                self.sessions[mode] = {
                    name: value for name, value in response.headers.items() if name == "X-Session-Token"
                }

    def missing(self) -> list[tuple[str, str, str, str]]:
        """Read every key through every edge with the saved sessions, and return the mismatches."""
        client, found = self.lab.client(), []
        for (mode, key), value in self.expected.items():
            for edge in self.lab.edges:
                response = client.get(f"{edge[mode]}/read/{key}", headers=self.sessions[mode], timeout=10)
                if (response.json().get("value"), response.status_code) != (
                    (value, 200) if value is not None else (None, 404)
                ):
                    found.append((mode, key, edge["zone"], response.text))
        return found
