- name: Check the nodes named in without
  ansible.builtin.assert:
    that: restore_region_without | difference(restore_region_nodes | map(attribute='name')) | length == 0
    fail_msg: >-
      without names {{ restore_region_without | join(', ') }};
      the region has {{ restore_region_nodes | map(attribute='name') | join(', ') }}.
    quiet: true
