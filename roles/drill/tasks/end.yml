- name: Stop the probe and evaluate the drill
  delegate_to: localhost
  become: false
  run_once: true
  block:
    # On SIGUSR1 the probe first gives its keep-alive clients up to 18 s to be served again.
    - name: Stop the probe
      ansible.builtin.shell:
        cmd: |
          set -euo pipefail
          pid=$(cat {{ (drill_directory ~ '/probe.pid') | quote }})
          kill -USR1 "$pid" 2>/dev/null || true
          for _ in $(seq 400); do kill -0 "$pid" 2>/dev/null || break; sleep 0.1; done
          if kill -0 "$pid" 2>/dev/null; then
            echo "The probe did not stop within 40 s, so its log is incomplete." \
              "Run kill -KILL $pid, then repeat the drill." >&2
            exit 1
          fi
          rm {{ (drill_directory ~ '/probe.pid') | quote }}
        executable: /bin/bash
      changed_when: true

    - name: Read back every acknowledged write
      ansible.builtin.command:
        # The measurement is over, so read at full speed. --wait covers the full AP sync after a promotion, during which
        # every zone reports stale data.
        argv: >-
          {{ __drill_python + ['probe', 'verify', __drill_file, '--rate=2000', '--wait=' ~ __drill_verify_wait_seconds]
          + __drill_client_arguments }}
      register: __drill_verified
      changed_when: false
      until: __drill_verified.rc == 0
      retries: 3
      delay: 2

    # 3: a target was missed or a guarantee broken; 4: it was not measured. The report in the evidence directory has the
    # details.
    - name: Evaluate the drill
      ansible.builtin.command:
        argv: "{{ __drill_python + ['evidence', 'report', '--running', drill_directory] }}"
      register: drill_report_result
      changed_when: false
      failed_when: drill_report_result.rc not in [0, 3, 4]

    - name: Check RTO and RPO against the targets
      ansible.builtin.assert:
        that: drill_report_result.rc == 0
        fail_msg: "The drill failed: {{ (drill_report_result.stdout | from_json).reasons | join('. ') }}."
        quiet: true
