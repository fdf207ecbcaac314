"""The certificates that the lab's edges, registry and nodes serve."""

import socket
import ssl

from tests.support.lab.ports import open_registry

PORTS = {
    "lab-a1": [5001, 5002],
    "lab-b1": [5001, 5002],
    "lab-c1": [5001, 5002],
    "lab-dr1": [5001, 5002],
    "lab-ops1": [5000],
}
NODES = {"lab-a1": [6379], "lab-b1": [6379], "lab-c1": [6379], "lab-dr1": [6379, 6380, 6381]}


def trusted(lab, host: str, port: int, ca_file: str) -> str:
    """The serial number of the server's certificate; empty if it does not verify against this CA."""
    address = lab.hosts[host]["address"]
    context = ssl.create_default_context(cafile=ca_file)
    try:
        with (
            socket.create_connection((address, port), timeout=5) as plain,
            context.wrap_socket(plain, server_hostname=address) as link,
        ):
            return str(link.getpeercert()["serialNumber"])
    except ssl.SSLCertVerificationError:
        return ""


def nodes(lab) -> dict[str, str]:
    """Return each node's certificate serial number.

    Connects from another zone's host, because the firewall blocks the control machine.
    """
    seen = {}
    for host, ports in NODES.items():
        other = next(name for name in NODES if name != host)
        for port in ports:
            command = (
                f"openssl s_client -connect {lab.hosts[host]['address']}:{port} < /dev/null 2> /dev/null | openssl "
                "x509 -noout -serial"
            )
            seen[f"{host}:{port}"] = lab.host(other).check_output(command).strip().partition("=")[2]
    return seen


def serials(lab, ca_file: str | None = None) -> dict[str, str]:
    with open_registry(lab):
        return {
            f"{host}:{port}": trusted(lab, host, port, ca_file or lab.ca_file)
            for host, ports in PORTS.items()
            for port in ports
        }


def all_serials(lab) -> dict[str, str]:
    return serials(lab) | nodes(lab)


def container_start_times(lab) -> dict[str, str]:
    """The containers' start times, to check that a rotation restarts none."""
    command = "docker ps --quiet | xargs docker inspect --format '{{.Name}} {{.State.StartedAt}}'"
    return {host: "\n".join(sorted(lab.host(host).check_output(command).splitlines())) for host in NODES}


def renewed(before: dict[str, str], after: dict[str, str]) -> bool:
    return before.keys() == after.keys() and "" not in after.values() and not set(before.values()) & set(after.values())
