# Starts a background probe that reads and writes through DNS until timed.yml stops it, or for a minute at most. It must
# outlast the hosts' own measurements, which a slow host delays: without requests, a slow part can look fast.
- name: Start a short probe
  ansible.builtin.shell:
    cmd: |
      rm -f {{ __drill_times_file | quote }}
      {{ (__drill_processes + ['start', __drill_times_file ~ '.pid'] + __drill_run + __drill_times_options)
         | map('quote') | join(' ') }} > {{ (drill_directory ~ '/times.log') | quote }} 2>&1
    executable: /bin/bash
  vars:
    __drill_times_options:
      - --rate=10
      - --read-rate=20
      - --no-handover
      - --remove-keys
      - --duration=60
      - --out={{ __drill_times_file }}
  delegate_to: localhost
  become: false
  run_once: true
  changed_when: false
  when: not ansible_check_mode
