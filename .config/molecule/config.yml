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
    # Destroy the container in cleanup too: after a failure, `molecule test --all` runs this scenario's cleanup step but
    # not its destroy step, only the lab's.
    cleanup: ../shared/destroy.yml
dependency:
  name: galaxy
  enabled: false
prerun: false
scenario:
  # In a run that includes the lab, Molecule skips `create` and `destroy` steps unless they have an argument, so these
  # steps pass `container`.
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
