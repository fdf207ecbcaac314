# Starts a temporary Redis, without a network, on each staged data directory. Stop it with private_stop.yml.
# If the host cannot spare the memory, __restore_region_loaded.shortage says so, and the caller decides whether to go
# on.
- name: Remove leftovers of an interrupted run
  ansible.builtin.import_tasks: private_stop.yml

- name: Load the staged data into a temporary Redis
  restore_region_load:
    names: "{{ restore_region_private_nodes }}"
    staging: "{{ __restore_region_staging }}"
    docker_options: "{{ __restore_region_private }}"
    redis_options: "{{ __restore_region_options }}"
    timeout_seconds: "{{ restore_region_load_timeout_seconds | int }}"
    meminfo: "{{ __restore_region_meminfo }}"
  register: __restore_region_loaded
