# Starts a short background probe that reads and writes through DNS. timed.yml collects its results.
- name: Start a five-second probe
  ansible.builtin.shell:
    cmd: |
      rm -f {{ __drill_times_file | quote }}
      nohup setsid {{ (__drill_run + ['--rate=10', '--read-rate=20', '--duration=5', '--out=' ~ __drill_times_file]) | map('quote') | join(' ') }} \
        > {{ (drill_directory ~ '/times.log') | quote }} 2>&1 < /dev/null &
      echo $! > {{ __drill_times_file | quote }}.pid
    executable: /bin/bash
  delegate_to: localhost
  become: false
  run_once: true
  changed_when: false
  when: not ansible_check_mode
