---
# Tests the whole product on the lab: check mode on empty hosts (prepare), then site.yml, then tests over the network.
# serving/test_site.py checks idempotence.
# This scenario also creates and destroys the lab for all scenarios with shared_state, whose names must sort after
# "default".
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/lab
        - --extra-vars=rollout_hosts_at_once=100%
  playbooks:
    create: create.yml
    converge: ${MOLECULE_PROJECT_DIRECTORY}/playbooks/site.yml
    destroy: destroy.yml
shared_state: true
scenario:
  test_sequence:
    - create
    - prepare
    - converge
    - verify
    - destroy
verifier:
  name: testinfra
  directory: ../tests/serving
