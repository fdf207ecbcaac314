- name: Run preflight checks
  ansible.builtin.import_tasks: preflight.yml

- name: Start the probe and measure a baseline
  ansible.builtin.import_tasks: probe.yml

- name: Register the client test that ends a rollback
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        undo:
          - role: drill
            tasks_from: rolled_back
            vars:
              drill_directory: "{{ drill_directory }}"
              drill_remove_keys_of: run
              drill_urls: "{{ drill_zone_target.urls if __drill_is_zone_drill else drill_urls }}"

- name: Register the rollback of the power-off
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        undo:
          - role: drill
            tasks_from: power_on
            first: true
            vars:
              drill_directory: "{{ drill_directory }}"
              drill_power_on_command: "{{ drill_power_on_command }}"
  when: drill_fault == 'power' and inventory_hostname in drill_hosts

- name: Record the time of the fault
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        fault: "{{ __drill_fault_record | combine({'at': now(utc=true).isoformat(timespec='milliseconds') ~ 'Z'}) }}"
  run_once: true

# The command outlives Ctrl-C, and power_on.yml waits for its lock. Otherwise a host could go down after the rollback
# has found it running.
- name: Power off the hosts
  ansible.builtin.command:
    argv: >-
      {{ __drill_processes + ['hold', drill_directory] + drill_power_off_command | split + drill_hosts }}
  delegate_to: localhost
  become: false
  run_once: true
  changed_when: true
  when: drill_fault == 'power'
