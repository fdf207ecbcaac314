# Records the data format in versions.lock.yml. Changes nothing on hosts.
- name: Record the data format
  ansible.builtin.copy:
    content: "{{ __versions_text }}"
    dest: "{{ versions_file }}"
    mode: "{{ omit if versions_file is file else '0644' }}"
  vars:
    __versions_now: "{{ versions_known }}"
  delegate_to: localhost
  become: false
  run_once: true
