---
# Tests role firewall on one host, in front of Docker's published ports. The "reachability" scenario tests it between
# the lab's hosts.
provisioner:
  name: ansible
  inventory:
    group_vars:
      all:
        firewall_ssh_port: 22
        firewall_openings:
          - {name: public, ports: [5001, 5002], from: [any]}
          - {name: private, ports: [6379], from: [192.0.2.2, containers]}
