# Sets __leftovers_found. Fails, before any host removes anything, if leftovers_removed names something that is not a
# leftover.
- name: List leftovers
  leftovers:
    nodes: "{{ leftovers_nodes }}"
    data: "{{ leftovers_data_directory }}"
    store: "{{ leftovers_store_directory }}"
    images: "{{ leftovers_images }}"
  register: __leftovers_found
  check_mode: false

- name: Assert that the entries to remove are leftovers
  ansible.builtin.assert:
    that: __leftovers_wrong | length == 0
    fail_msg: >-
      Not among the leftovers of {{ inventory_hostname }}, or in use: {{ __leftovers_wrong | join(', ') }}.
      Nothing was removed. Run without `remove` to list them, and name each exactly as listed.
    quiet: true
  vars:
    __leftovers_named: >-
      {{ __leftovers_found.leftovers | map(attribute='name') | map('regex_replace', '^', inventory_hostname ~ ' ') }}
    __leftovers_wrong: >-
      {{ leftovers_removed | select('match', inventory_hostname | regex_escape ~ ' ') | difference(__leftovers_named) }}

- name: Show the leftovers
  ansible.builtin.debug:
    msg: "{{ __leftovers_found.leftovers | leftover_lines(inventory_hostname) or ['nothing'] }}"
