"""The filter `ssh_networks`: converts networks to the form that sshd accepts."""

import ipaddress


def ssh_networks(networks: list[str]) -> list[str]:
    """Clears host bits (10.0.0.5/24 becomes 10.0.0.0/24), which nft accepts but sshd rejects.

    Also adds the IPv4-mapped form of each IPv4 network: with ssh.socket, sshd sees and matches IPv4 clients only in
    that form.
    """
    found = []
    for network in (ipaddress.ip_network(text, strict=False) for text in networks):
        found.append(str(network))
        if network.version == 4:
            found.append(f"::ffff:{network.network_address}/{96 + network.prefixlen}")
    return found


FILTERS = {"ssh_networks": ssh_networks}
