---
# Stops and restarts each zone while clients use the others. Also runs a playbook while a host is down.
shared_state: true
scenario:
  test_sequence:
    - verify
verifier:
  name: testinfra
  directory: ../tests/zone_loss
