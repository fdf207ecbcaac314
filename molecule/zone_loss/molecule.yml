---
# Any one zone goes away and comes back, seen by clients of the others; a playbook run meets a host that is down.
shared_state: true
scenario:
  test_sequence:
    - verify
verifier:
  name: testinfra
  directory: ../tests/zone_loss
