- name: Wait for every instance, replicator and index
  data_format_host:
    nodes: "{{ data_format_nodes }}"
    survey: true
  register: __data_format_host
  until: __data_format_host.pending | default([]) | length == 0
  retries: 60
  delay: 2
  failed_when: false  # the next task says what is pending

- name: Check that the switch is complete
  ansible.builtin.assert:
    that: __data_format_host.pending | default(['unknown']) | length == 0
    fail_msg: >-
      The switch is not complete on {{ inventory_hostname }}: {{ __data_format_host.pending | default([__data_format_host.msg | default('')]) | join('; ') }}.
      Indexing continues by itself. Run the same command again to check.
    quiet: true
