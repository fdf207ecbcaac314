- name: Start the probe and measure a baseline
  delegate_to: localhost
  become: false
  run_once: true
  block:
    - name: Start the probe
      ansible.builtin.shell:
        cmd: >-
          {{ (__drill_processes + ['start', drill_directory ~ '/probe.pid'] + __drill_measuring_run + __drill_options)
          | map('quote') | join(' ') }} > {{ (drill_directory ~ '/probe.log') | quote }} 2>&1
        executable: /bin/bash
      vars:
        __drill_options:
          - --rate={{ drill_writes_per_second | int }}
          - --read-rate={{ drill_reads_per_second | int }}
          - --duration={{ drill_seconds | int }}
          - --realtime
          - --lock-and-counter
          - --keep-alive
          - --out={{ __drill_file }}
      changed_when: true

    - name: Wait for an acknowledged write through each target
      ansible.builtin.wait_for:
        path: "{{ __drill_file }}"
        search_regex: '"op": ?"write",.*"writer": ?"{{ item }}".*"outcome": ?"ok"'
        timeout: 20
        msg: >-
          No write of the client {{ item }} was acknowledged within 20 s; see probe.log and probe.jsonl in
          {{ drill_directory }}. If no region is serving because an earlier drill stopped before the promotion, run the
          runbook again without -e drill=true.
      loop: "{{ __drill_writers }}"

    - name: Measure a baseline
      ansible.builtin.wait_for:
        timeout: 5
