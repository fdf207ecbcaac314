# Before a node is removed, its AP writes must have reached every reachable node. Its zone is already drained.
- name: Wait for AP writes to reach the other nodes
  ansible.builtin.shell:
    cmd: |
      set -eu
      last=$(docker exec {{ item.0.name | quote }} redis-cli --raw hget holdfast:ap seq)
      # The record holds the incarnation, sequence number and catch-up time. Skip an unreachable peer.
      record=$(docker exec {{ item.0.name | quote }} timeout 3 redis-cli -e -h {{ item.1.address
         | quote }} -p {{ item.1.port }} \
        --raw hget holdfast:peers {{ item.0.name | quote }}) || exit 0
      set -- $record
      echo "{{ item.1.name }} has ${2:-none} of ${last:-0} writes"
      test "${2:-0}" -ge "${last:-0}"
  loop: "{{ redis_node_nodes | selectattr('name', 'in', __redis_node_writable) | product(redis_node_peers) }}"
  loop_control:
    label: "{{ item.0.name }} to {{ item.1.name }}"
  register: __redis_node_passed_on
  changed_when: false
  until: __redis_node_passed_on.rc == 0
  retries: 60
  delay: 1
  failed_when: false  # the next task reports the peers that lag
  when: not ansible_check_mode

- name: Assert that no AP write is unreplicated
  ansible.builtin.assert:
    that: __redis_node_behind | length == 0
    fail_msg: >-
      Removing {{ inventory_hostname }} would lose unreplicated AP writes: {{ __redis_node_behind | join(', ') }}.
      Its node is still running and its zone accepts no writes. Run `sudo holdfast health` on a lagging host, fix the
      cause, and rerun this command.
    quiet: true
  vars:
    __redis_node_behind: >-
      {{ __redis_node_passed_on.results | selectattr('rc', 'defined') | rejectattr('rc', 'eq', 0)
      | map(attribute='stdout') | list }}
