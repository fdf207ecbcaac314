# Deletes the probes' keys through drill_urls: those of every run in the evidence directory or, with
# drill_remove_keys_of: run, only this run's. Call it once no read-back, comparison or replay needs them. It contacts no
# host and never fails; a later call removes what is left.
- name: Remove the probes' keys
  delegate_to: localhost
  become: false
  run_once: true
  when: not ansible_check_mode
  block:
    - name: Delete the keys as a client
      ansible.builtin.shell:
        cmd: |
          shopt -s nullglob
          run={{ drill_directory | quote }}
          # The probe of an aborted drill may still be writing. It locks its log until it ends.
          ends_within() { {{ __drill_processes | map('quote') | join(' ') }} after "$run/probe.jsonl" "$1"; }
          if [ -e "$run/probe.pid" ] && [ -e "$run/probe.jsonl" ] && ! ends_within 0; then
            kill "$(cat "$run/probe.pid")" && ends_within 10 && rm "$run/probe.pid"
          fi
          paths=()
          for directory in "$run" {{ __drill_other_runs }}; do
            for path in "$directory" "$directory"/{verify,before,judged,times}.jsonl; do
              if [ -e "$path" ]; then paths+=("$path"); fi
            done
          done
          [ -z "${paths[0]}" ] || {{ __drill_remove | map('quote') | join(' ') }} "${paths[@]}"
        executable: /bin/bash
      vars:
        __drill_other_runs: "{{ (drill_directory | dirname | quote) ~ '/*/' if drill_remove_keys_of == 'all' else '' }}"
        __drill_remove: >-
          {{ __drill_python + ['probe', 'remove-keys', '--target=cp/cp=' ~ drill_urls.cp,
          '--target=ap/ap=' ~ drill_urls.ap] + __drill_client_arguments }}
      register: __drill_removal
      changed_when: __drill_removal.stdout | default('') is search('"removed":.[1-9]')
      failed_when: false  # the next task warns
      when: not __drill_cut_off

    - name: Warn that keys may be left
      ansible.builtin.debug:
        msg: >-
          WARNING: some __drill: keys may be left in the store
          ({{ __drill_removal.stderr | default('the control machine reaches no edge') }}). They only take memory.
          The next failback removes them, and so does `holdfast probe remove-keys` with the run's evidence directory.
      when: __drill_removal.rc | default(1) != 0
