# Starts a temporary Redis, without a network, on each staged data directory. Stop it with private_stop.yml.
- name: Read the nodes' image and memory limit
  ansible.builtin.command: docker inspect --format {{ '{{.Image}} {{.HostConfig.Memory}}' | quote }} {{ item }}
  loop: "{{ restore_region_private_nodes }}"
  register: __restore_region_run_as
  changed_when: false

- name: Read the nodes' memory usage
  redis_node_facts:
    names: "{{ restore_region_private_nodes }}"
  register: __restore_region_memory

- name: Read the available memory
  ansible.builtin.command: grep ^MemAvailable /proc/meminfo
  register: __restore_region_available
  changed_when: false

- name: Check that there is memory for a second Redis
  ansible.builtin.assert:
    that: __restore_region_used | int < __restore_region_free | int
    fail_msg: >-
      {{ inventory_hostname }} has {{ __restore_region_free }} bytes of memory available, but a temporary Redis with the data of
      {{ restore_region_private_nodes | join(', ') }} needs {{ __restore_region_used }}. No node was touched. Add memory to the host.
    quiet: true
  vars:
    __restore_region_free: "{{ (__restore_region_available.stdout | split)[1] | int * 1024 }}"
    __restore_region_used: "{{ __restore_region_memory.nodes | map(attribute='used_memory') | select | sum }}"  # a stopped node's memory is free

- name: Remove leftovers of an interrupted run
  ansible.builtin.import_tasks: private_stop.yml

- name: Start a temporary Redis on the staged data
  ansible.builtin.command:
    argv: "{{ ['docker', 'run', '--detach', '--name=restored_' ~ item.0] + __restore_region_limit + __restore_region_private
      + [(item.1.stdout | split)[0], '--dir', __restore_region_staging ~ '/' ~ item.0, '--unixsocket', __restore_region_staging ~ '/' ~ item.0 ~ '.sock']
      + __restore_region_options }}"
  loop: "{{ restore_region_private_nodes | zip(__restore_region_run_as.results) }}"
  loop_control:
    label: "{{ item.0 }}"
  vars:
    __restore_region_bytes: "{{ (item.1.stdout | split)[1] }}"
    __restore_region_limit: "{{ [] if __restore_region_bytes == '0' else ['--memory=' ~ __restore_region_bytes ~ 'b'] }}"
  changed_when: true

- name: Wait for it to load the data
  ansible.builtin.command: docker exec restored_{{ item }} redis-cli -e -s {{ __restore_region_staging }}/{{ item }}.sock ping
  loop: "{{ restore_region_private_nodes }}"
  register: __restore_region_loaded
  changed_when: false
  until: __restore_region_loaded.rc == 0
  retries: "{{ restore_region_load_timeout_seconds | int }}"
  delay: 1
