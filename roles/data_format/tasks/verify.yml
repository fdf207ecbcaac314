- name: Wait for every instance, replicator and index
  data_format_host:
    nodes: "{{ data_format_nodes }}"
    survey: true
  register: data_format_host_state
  until: data_format_host_state.pending | default([]) | length == 0
  retries: 60
  delay: 2
  failed_when: false  # the next task says what is pending

- name: Check that the switch is complete
  ansible.builtin.assert:
    that: data_format_host_state.pending | default(['unknown']) | length == 0
    fail_msg: >-
      The switch is not complete on {{ inventory_hostname }}:
      {{ data_format_host_state.pending | default([data_format_host_state.msg | default('')]) | join('; ') }}.
      Indexing continues by itself. Run the same command again to check.
    quiet: true
