# Sets __upkeep_todo: pending `packages`, the reasons to `restart`, and whether an interrupted run has `begun` here.
# Installs nothing.
- name: Update the package lists
  ansible.builtin.apt:
    update_cache: true
    lock_timeout: 900
  register: __upkeep_lists
  changed_when: false
  until: __upkeep_lists is succeeded
  retries: 2
  delay: 5

# Use apt-get, because the apt module does not return the names of the packages.
- name: List pending updates  # noqa: command-instead-of-module
  ansible.builtin.command: apt-get --simulate --quiet dist-upgrade
  register: __upkeep_upgrade
  changed_when: false
  check_mode: false

- name: Read the host's deployment state
  ansible.builtin.import_tasks: look.yml

- name: Record the pending work
  ansible.builtin.set_fact:
    __upkeep_todo:
      packages: >-
        {{ __upkeep_upgrade.stdout_lines | select('match', 'Inst ') | map('split') | map(attribute=1) | list }}
      restart: "{{ upkeep_host_state.restart }}"
      begun: "{{ upkeep_host_state.work == 'update' }}"
