# The lab: five containers on this machine that act as hosts. bin/lab creates them with the addresses given here.
all:
  children:
    # Hosts that run Redis nodes, app instances and an edge. The order does not decide which region is active.
    zones:
      children:
        region_east:
          hosts:
            lab-a1: {lab_host_number: 11, zone: a}
            lab-b1: {lab_host_number: 12, zone: b}
            lab-c1: {lab_host_number: 13, zone: c}
        region_west:
          hosts:
            lab-dr1: {lab_host_number: 14, zone: d}
    operations:
      hosts:
        lab-ops1: {lab_host_number: 15}
    # Authoritative DNS servers for the public domain, one in each region.
    name_servers:
      hosts:
        lab-ops1:
        lab-dr1:
    # One monitor in each region. Each scrapes every host.
    monitors:
      hosts:
        lab-ops1:
        lab-dr1:
    # All hosts, but not the control machine.
    lab:
      children:
        zones:
        operations:
