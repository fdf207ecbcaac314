- name: Validate the entries to remove
  ansible.builtin.assert:
    that: >-
      leftovers_removed | reject('match', '(' ~ ansible_play_hosts_all | map('regex_escape') | join('|')
      ~ ') (directory|volume|image) ') | length == 0
    fail_msg: >-
      remove is '{{ leftovers_removed | join(', ') }}'. Nothing was removed. Name each leftover exactly
      as a run without `remove` lists it, host first: -e '{"remove": ["{{ inventory_hostname }} directory
      /srv/holdfast/redis/db_g1.before-20260501T101500Z-restore_node"]}'.
    quiet: true
