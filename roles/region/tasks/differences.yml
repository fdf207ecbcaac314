# Sets region_differences from `holdfast compare`. Changes nothing.
- name: Compare the nodes
  holdfast_command:
    argv: "{{ __region_compare }}"
  register: __region_compared_nodes
  changed_when: false
  # 3: a node could not be read, 4: they differ.
  failed_when: __region_compared_nodes.rc not in [0, 3, 4]
  check_mode: false
  run_once: true

- name: Parse the differences
  ansible.builtin.set_fact:
    region_differences: "{{ __region_compared_nodes.stdout | from_json }}"

- name: Show the differences
  ansible.builtin.debug:
    msg: "{{ region_differences.text.splitlines() }}"
  run_once: true
