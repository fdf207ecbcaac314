# Takes a fresh backup, on the node's own host, for each of restore_backups that is too old for restore_to. Used before
# another host restores from the repository.
- name: Show which nodes need a fresh backup
  ansible.builtin.debug:
    msg: >-
      The newest backup of {{ item.node }} may not reach {{ restore_to }}. {{ 'A real run takes' if ansible_check_mode
      else 'Taking' }} a fresh one, on {{ item.host }}: systemctl start holdfast-backup@{{ item.node }}
  loop: "{{ __restore_outdated }}"
  loop_control:
    label: "{{ item.host }}: {{ item.node }}"

- name: Take a fresh backup and upload it
  ansible.builtin.command:
    argv: [systemctl, start, "holdfast-backup@{{ item.node }}"]
  delegate_to: "{{ item.host }}"
  loop: "{{ __restore_outdated }}"
  loop_control:
    label: "{{ item.host }}: {{ item.node }}"
  changed_when: true
