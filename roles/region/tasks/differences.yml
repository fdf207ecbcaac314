# What the nodes of this region hold differently, and why, as `holdfast compare` puts it. Changes nothing. Gives the fact __region_differences.
- name: Read in what the nodes of this region differ
  ansible.builtin.command:
    argv: "{{ __region_compare }}"
    expand_argument_vars: false
  register: __region_compared_nodes
  changed_when: false
  # 3: a node could not be read, 4: they differ.
  failed_when: __region_compared_nodes.rc not in [0, 3, 4]
  check_mode: false
  run_once: true

- name: Record in what they differ
  ansible.builtin.set_fact:
    __region_differences: "{{ __region_compared_nodes.stdout | from_json }}"

- name: Write in what they differ
  ansible.builtin.debug:
    msg: "{{ __region_differences.text.splitlines() }}"
  run_once: true
