# An example to copy: an active and a standby region of three zones each, and one operations host. Replace the names and
# addresses with your own. A host's name goes into its certificate, so it must be the name (DNS or /etc/hosts) that
# clients and the other zones use. Services listen on ansible_host. If that is a name or a NAT address, also set address
# and public_address (docs/networks.md).
all:
  children:
    # Hosts that run Redis nodes, app instances and an edge. The order does not decide which region is active: see
    # group_vars/all/regions.yml. Without a standby region, list only one region, here and in that file.
    zones:
      children:
        # One host per failure domain. Two zones that share power, a switch or a storage array fail together, and take
        # the quorum with them.
        region_east:
          hosts:
            a1.east.example.net: {ansible_host: 192.0.2.11, zone: a}
            b1.east.example.net: {ansible_host: 192.0.2.12, zone: b}
            c1.east.example.net: {ansible_host: 192.0.2.13, zone: c}
        region_west:
          hosts:
            d1.west.example.net: {ansible_host: 198.51.100.11, zone: d}
            e1.west.example.net: {ansible_host: 198.51.100.12, zone: e}
            f1.west.example.net: {ansible_host: 198.51.100.13, zone: f}
    # Runs the registry and builds the images. The zones keep serving without it, so it needs no redundancy; only
    # deployments have to wait for it.
    operations:
      hosts:
        ops1.example.net: {ansible_host: 192.0.2.20}
    # Authoritative DNS servers for the public domain. Use two in different regions, so that DNS survives the loss of
    # either.
    name_servers:
      hosts:
        ops1.example.net:
        d1.west.example.net:
    # One monitor in each region. Each scrapes every host. Without monitors there are no dashboards or alerts.
    monitors:
      hosts:
        ops1.example.net:
        d1.west.example.net:
    # All hosts, but not the control machine.
    production:
      children:
        zones:
        operations:
