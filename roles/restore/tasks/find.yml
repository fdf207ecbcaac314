# Selects the backups to restore and checks the disk space. Changes no node. Sets restore_sources, with one entry per
# node: node, source (host, repository or nothing), store, snapshot, moment, bytes, region_epoch (0: unknown),
# needed_bytes, free_bytes and fresh_backup.
- name: Run preflight checks
  ansible.builtin.import_tasks: preflight.yml

- name: Find a backup for the target time, or take a fresh one
  restore_find:
    nodes: "{{ restore_nodes }}"
    to: "{{ restore_to }}"
    source: "{{ restore_from }}"
    data: "{{ restore_data_directory }}"
    store: "{{ restore_store_directory }}"
    place: "{{ __restore_staging }}"
    container: "{{ __restore_container }}"
    image: "{{ restore_image }}"
    restic: "{{ __restore_restic }}"
  register: __restore_search

- name: Record the backups
  ansible.builtin.set_fact:
    restore_sources: "{{ __restore_search.found }}"

- name: Show which nodes need a fresh backup
  ansible.builtin.debug:
    msg: >-
      {{ restore_to }} is after the newest backup of {{ __restore_refreshed | join(', ') }}, so
      {{ 'a real run takes a fresh backup first' if ansible_check_mode else 'a fresh backup was taken' }}.
  vars:
    __restore_refreshed: "{{ restore_sources | selectattr('fresh_backup') | map(attribute='node') | list }}"
  when: __restore_refreshed | length > 0

- name: Check disk space
  ansible.builtin.assert:
    that: __restore_needed | int <= restore_sources[0].free_bytes
    fail_msg: >-
      {{ inventory_hostname }} has {{ restore_sources[0].free_bytes }} bytes free in {{ restore_data_directory }}, but
      the restore needs {{ __restore_needed }} in addition to the current data. Nothing was changed. Free some space;
      `holdfast-deploy leftovers -i INVENTORY` lists unused data.
    quiet: true
  vars:
    __restore_needed: "{{ restore_sources | map(attribute='needed_bytes') | sum }}"

- name: Record the start times of the running containers
  ansible.builtin.shell:
    cmd: docker inspect --format {{ __restore_started | quote }} $(docker ps --quiet)
  register: __restore_services
  changed_when: false
  check_mode: false
