"""Keys and sessions of both faces that must outlast what is done to the hosts."""

KEYS = 200


class Stored:
    """What clients wrote, and what they must read ever after: a value, or nothing where they deleted it."""

    def __init__(self, lab, name: str) -> None:
        self.lab, self.name = lab, name
        self.expected: dict[tuple[str, str], str | None] = {}
        #: The last session of each face, as its client keeps it.
        self.sessions: dict[str, dict[str, str]] = {}

    def write(self) -> None:
        client = self.lab.client()
        for mode in ("cp", "ap"):
            for number in range(KEYS):
                url, key = self.lab.edges[number % len(self.lab.edges)][mode], f"{self.name}-{number}"
                said = client.post(f"{url}/write/{key}", data=f"{self.name} {number}", timeout=10)
                said.raise_for_status()
                self.expected[mode, key] = f"{self.name} {number}"
                if number % 10 == 0:
                    client.delete(f"{url}/write/{key}", timeout=10).raise_for_status()
                    self.expected[mode, key] = None
                self.sessions[mode] = {name: value for name, value in said.headers.items() if name == "X-Session-Token"}

    def missing(self) -> list[tuple[str, str, str, str]]:
        """What any edge answers otherwise, with the sessions that were given out."""
        client, found = self.lab.client(), []
        for (mode, key), value in self.expected.items():
            for edge in self.lab.edges:
                said = client.get(f"{edge[mode]}/read/{key}", headers=self.sessions[mode], timeout=10)
                if (said.json().get("value"), said.status_code) != ((value, 200) if value is not None else (None, 404)):
                    found.append((mode, key, edge["zone"], said.text))
        return found
