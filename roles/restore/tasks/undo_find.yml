# Preflight for undo.yml: the data that the run restore_undo saved exists, or an interrupted undo has swapped it in.
# Changes nothing.
- name: Run preflight checks
  ansible.builtin.import_tasks: preflight.yml

- name: Check the run name
  ansible.builtin.assert:
    that: restore_undo is match('^[A-Za-z0-9_-]+$')
    fail_msg: >-
      undo is '{{ restore_undo }}'. Nothing was changed. Give the run's name, as shown by its evidence directory and by
      playbooks/leftovers.yml.
    quiet: true

- name: Find the data that the run saved
  ansible.builtin.stat:
    path: "{{ restore_data_directory }}/{{ item }}.before-{{ restore_undo }}/appendonlydir/appendonly.aof.manifest"
  loop: "{{ restore_nodes }}"
  register: __restore_kept

- name: Check whether an interrupted undo has already swapped it in
  ansible.builtin.command: cat {{ restore_data_directory }}/{{ item }}/.put-back
  loop: "{{ restore_nodes }}"
  register: __restore_back
  changed_when: false
  failed_when: __restore_back.rc not in [0, 1]
  check_mode: false

- name: Check that the saved data exists
  ansible.builtin.assert:
    that: item.0.stat.exists or (restore_undo_again | bool and item.1.stdout == restore_undo)
    fail_msg: >-
      {{ restore_data_directory }}/{{ item.0.item }}.before-{{ restore_undo }} is missing or empty on
      {{ inventory_hostname }}. Nothing was changed. playbooks/leftovers.yml lists the saved data of each run.
      If a region restore left a node out, repeat its -e without=<node>.
    quiet: true
  loop: "{{ __restore_kept.results | zip(__restore_back.results) }}"
  loop_control:
    label: "{{ item.0.item }}"

- name: Record the start times of the running containers
  ansible.builtin.shell:
    cmd: docker inspect --format {{ __restore_started | quote }} $(docker ps --quiet)
  register: __restore_services
  changed_when: false
  check_mode: false
