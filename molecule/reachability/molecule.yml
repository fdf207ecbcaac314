---
# The firewalls between the lab's hosts: which ports are reachable from where, a reload under load, and a jump host.
shared_state: true
scenario:
  test_sequence:
    - verify
verifier:
  name: testinfra
  directory: ../tests/firewall
