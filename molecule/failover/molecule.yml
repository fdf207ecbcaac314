---
# Another region takes over and gives back, as drills: the runbooks of on-call, measured by a client.
shared_state: true
scenario:
  test_sequence:
    - verify
verifier:
  name: testinfra
  directory: ../tests/failover
