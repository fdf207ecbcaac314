# Runs a restore drill and sets backup_drill_results. One failed restore fails the drill.
- name: Restore the backups, start them and compare every key
  ansible.builtin.command:
    argv:
      - /usr/local/lib/holdfast/holdfast-backup-keep
      - drill
      - "{{ backup_drill_host }}"
      - "{{ backup_drill_node }}"
      - "{{ backup_drill_to }}"
  register: __backup_drill
  changed_when: true
  # 1: the drill failed. The caller reports that after it has saved the evidence.
  failed_when: not ansible_check_mode and (__backup_drill.rc not in [0, 1] or __backup_drill.stdout == '')

- name: Record the drill results
  ansible.builtin.set_fact:
    backup_drill_results: "{{ __backup_drill.stdout_lines | map('from_json') | list }}"
  when: not ansible_check_mode
