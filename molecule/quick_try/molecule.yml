---
# The Docker Compose quick start from app/README.md. It runs on the operations host, which has Compose.
shared_state: true
scenario:
  test_sequence:
    - converge
    - verify
    - cleanup
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/lab
  playbooks:
    converge: converge.yml
    cleanup: cleanup.yml
verifier:
  name: testinfra
  directory: ../tests/quick_try
