# Sets drill_client_timings to the `holdfast probe report` of the probe from times.yml. It is empty if no probe ran.
- name: Stop the probe
  ansible.builtin.shell:
    cmd: |
      log={{ __drill_times_file | quote }}
      pid=$(cat "$log.pid")
      running() { kill -0 "$pid" 2>/dev/null; }
      # 300 records are five seconds of requests.
      for _ in $(seq 200); do running && [ -z "$(sed -n 300p "$log" 2>/dev/null)" ] || break; sleep 0.1; done
      # The probe removes its keys before it exits.
      kill "$pid" 2>/dev/null
      for _ in $(seq 200); do running || break; sleep 0.1; done
      {{ (__drill_python + ['probe', 'report', __drill_times_file, '--json']) | map('quote') | join(' ') }} || {
        tail -n 1 {{ (drill_directory ~ '/times.log') | quote }} >&2
        exit 2
      }
    executable: /bin/bash
  register: __drill_timed
  delegate_to: localhost
  become: false
  run_once: true
  changed_when: false
  failed_when: __drill_timed.rc not in [0, 2]
  when: not ansible_check_mode

- name: Show why the probe failed
  ansible.builtin.debug:
    msg: "The probe could not read and write: {{ __drill_timed.stderr_lines | last | default('its log is empty') }}"
  run_once: true
  when: __drill_timed.rc | default(0) == 2

- name: Parse the probe's results
  ansible.builtin.set_fact:
    drill_client_timings: "{{ __drill_timed.stdout | default('{}', true) | from_json }}"
