# A replica reads its primary's address only at startup. Repoint it only if the new primary votes: an empty one would
# wipe the replica.
- name: Point replicas at their primary's new address
  ansible.builtin.shell:
    cmd: |
      set -eu
      state=$(docker exec {{ item.name | quote }} timeout 3 redis-cli -e --raw -h {{ item.address
         | quote }} -p {{ item.port }} \
        hget holdfast:guard state) || exit 0
      test "$state" != member || docker exec {{ item.name | quote }} redis-cli -e replicaof {{ item.address
         | quote }} {{ item.port }}
  loop: "{{ __redis_node_moved }}"
  loop_control:
    label: "{{ item.name }}"
  register: __redis_node_followed
  changed_when: __redis_node_followed.stdout == 'OK'
