"""Changes that would make the name servers fail their clients, although each would still pass its own check."""

from collections.abc import Mapping, Sequence

from .risks import Risk, listed


def risks(domains: Sequence[str], ports: Mapping[str, int], domain: str, wanted_ports: Mapping[str, int]) -> list[Risk]:
    """`domains` and `ports` are the deployed ones. Both are empty on a new server."""
    found = []
    if domains and domain not in domains:
        message = f"The name server would move from {listed(domains)} to {domain}. Check public_domain."
        found.append(Risk(kind="names", message=message))
    if domains and ports and ports != wanted_ports:
        message = (
            f"The name server checks the edges on ports {ports['cp']} and {ports['ap']}. On others, it would find "
            "them all down. Check edge_cp_port and edge_ap_port."
        )
        found.append(Risk(kind="ports", message=message))
    return found


FILTERS = {"name_server_risks": risks}
