- name: Read the recovery record
  ansible.builtin.command: cat {{ __recovery_record_file | quote }}
  register: __recovery_read
  changed_when: false
  failed_when: __recovery_read.rc not in [0, 1]  # 1: no record
  check_mode: false
