# Records versions_running, which every host now runs, as a rollback target. Changes nothing on hosts.
- name: Update the version history
  ansible.builtin.copy:
    content: "{{ __versions_text }}"
    dest: "{{ versions_file }}"
    # keep the existing mode, which in a Git clone depends on the umask
    mode: "{{ omit if versions_file is file else '0644' }}"
  vars:
    __versions_now: >-
      {{ versions_known | versions_recorded(__versions_noted | default(versions_running),
      now(utc=true).strftime('%Y-%m-%dT%H:%M:%SZ')) }}
  delegate_to: localhost
  become: false
  run_once: true
