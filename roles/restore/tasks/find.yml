# What a restore would use, and whether there is room for it. Changes no node. Gives the fact __restore_found: a list with, for each node, its node,
# source (host, repository, nothing), store, snapshot, moment, bytes, region_epoch (0: not known), needed_bytes, free_bytes and fresh_backup.
- name: Assert what a restore needs
  ansible.builtin.import_tasks: preflight.yml

- name: Find a backup for that time, or take a fresh one
  restore_find:
    node: "{{ item }}"
    to: "{{ restore_to }}"
    source: "{{ restore_from }}"
    data: "{{ restore_data_directory }}"
    store: "{{ restore_store_directory }}"
    place: "{{ __restore_place }}"
    container: "{{ __restore_container }}"
    image: "{{ restore_image }}"
    restic: "{{ __restore_restic }}"
  loop: "{{ restore_nodes }}"
  register: __restore_looked

- name: Record what was found
  ansible.builtin.set_fact:
    __restore_found: "{{ __restore_looked.results | map(attribute='found') | list }}"

- name: Write which nodes need a fresh backup
  ansible.builtin.debug:
    msg: >-
      {{ restore_to }} is after the newest backup of {{ __restore_refreshed | join(', ') }}, so
      {{ 'a real run takes a fresh backup first' if ansible_check_mode else 'a fresh backup was taken' }}.
  vars:
    __restore_refreshed: "{{ __restore_found | selectattr('fresh_backup') | map(attribute='node') | list }}"
  when: __restore_refreshed | length > 0

- name: Assert that there is room beside the data, which is kept
  ansible.builtin.assert:
    that: __restore_needed | int <= __restore_found[0].free_bytes
    fail_msg: >-
      {{ inventory_hostname }} has {{ __restore_found[0].free_bytes }} bytes free for {{ restore_data_directory }}, and the restore needs {{ __restore_needed }}
      beside the data that is kept. Nothing was changed. Make room: playbooks/leftovers.yml lists what no node uses.
    quiet: true
  vars:
    __restore_needed: "{{ __restore_found | map(attribute='needed_bytes') | sum }}"

- name: Read which containers run beside the nodes, and since when
  ansible.builtin.shell:
    cmd: docker inspect --format {{ __restore_started | quote }} $(docker ps --quiet)
  register: __restore_services
  changed_when: false
  check_mode: false
