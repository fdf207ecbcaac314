# What was restored is shown by __backup_drill_results; one failure among many fails the run.
- name: Restore the backups, start them and compare every key
  ansible.builtin.command:
    argv: [/usr/local/lib/holdfast/holdfast-backup-keep, drill, "{{ backup_drill_host }}", "{{ backup_drill_node }}", "{{ backup_drill_to }}"]
  register: __backup_drill
  changed_when: true
  # A failed drill is judged where its evidence has been kept.
  failed_when: not ansible_check_mode and (__backup_drill.rc not in [0, 1] or __backup_drill.stdout == '')

- name: Record the drill results
  ansible.builtin.set_fact:
    __backup_drill_results: "{{ __backup_drill.stdout_lines | map('from_json') | list }}"
  when: not ansible_check_mode
