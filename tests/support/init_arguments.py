"""Command lines for `holdfast-deploy init`."""

from pathlib import Path

ZONES = ["a1.example.net,192.0.2.11,east,a", "b1.example.net,192.0.2.12,east,b", "c1.example.net,192.0.2.13,east,c"]
STANDBY = [
    "d1.example.net,198.51.100.11,west,d",
    "e1.example.net,198.51.100.12,west,e",
    "f1.example.net,198.51.100.13,west,f",
]
OPTIONS = {
    "user": "admin",
    "key": "~/.ssh/id_ed25519",
    "domain": "none",
    "admins": "203.0.113.0/24",
    "clients": "any",
    "backups": "operations",
    "alerts": "none",
}


def arguments(place: Path, hosts: list[str], **given: str) -> list[str]:
    """Build the arguments for `init`.

    Always pass a state directory, because init would otherwise create one in the real home.
    """
    options = {"state-directory": f"~/holdfast-{place.name}"} | OPTIONS | given
    return [
        str(place),
        *(f"--host={host}" for host in hosts),
        *(f"--{name}={value}" for name, value in options.items() if value),
    ]
