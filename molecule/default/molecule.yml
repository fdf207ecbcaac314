---
# The whole product on the lab: check mode on empty hosts (prepare), site.yml, and tests over the network. serving/test_site.py checks idempotence.
# It creates and destroys the lab for every scenario with shared_state. Their names must sort after this one.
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
