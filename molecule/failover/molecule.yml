---
# Failover and failback drills: runs the on-call runbooks while a client measures the outage.
shared_state: true
scenario:
  test_sequence:
    - verify
verifier:
  name: testinfra
  directory: ../tests/failover
