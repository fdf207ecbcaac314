---
# The configuration of all role scenarios: one container each. The lab's scenarios set shared_state and their own steps.
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/inventory.yml
  env:
    ANSIBLE_CONFIG: ${MOLECULE_PROJECT_DIRECTORY}/ansible.cfg
  playbooks:
    create: ../shared/create.yml
    destroy: ../shared/destroy.yml
    # After a failure in `molecule test --all`, Molecule runs this scenario's cleanup, but only the lab's destroy.
    cleanup: ../shared/destroy.yml
dependency:
  name: galaxy
  enabled: false
prerun: false
scenario:
  # In a run that includes the lab, Molecule skips every plain `create` and `destroy`. It runs those that have an argument.
  test_sequence:
    - destroy container
    - create container
    - prepare
    - converge
    - idempotence
    - verify
    - destroy container
verifier:
  name: testinfra
  directory: ../tests/roles/${MOLECULE_SCENARIO_NAME}
  options:
    p: no:cacheprovider
    durations: "20"
    m: not long
