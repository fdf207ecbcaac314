- name: Check that the nodes are on this host
  ansible.builtin.assert:
    that: >-
      restore_nodes | length > 0 and restore_nodes | difference(restore_host_nodes | map(attribute='name')) | length
      == 0
    fail_msg: >-
      node is {{ restore_nodes | join(', ') | default('not given', true) }}; {{ inventory_hostname }} has
      {{ restore_host_nodes | map(attribute='name') | join(', ') or 'none' }}. Nothing was changed. Give one of these:
      -e node=<name>.
    quiet: true

- name: Check the target time
  ansible.builtin.assert:
    that: restore_to in ['newest', 'nothing'] or restore_to is match(__restore_time_pattern)
    fail_msg: >-
      to is '{{ restore_to }}'. Nothing was changed. Give a UTC time such as 2026-05-01T10:14:59Z, newest, or nothing
      for an empty node.
    quiet: true

- name: Check that the image is pinned
  ansible.builtin.assert:
    that: restore_image is search('@sha256:')
    fail_msg: >-
      restore_image has no digest. Nothing was changed. Run `holdfast-deploy images
      -i INVENTORY` to build the images and record their digests.
    quiet: true
