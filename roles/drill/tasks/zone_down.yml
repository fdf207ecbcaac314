# Takes the zone down. Run on that zone's host, after zone_plan.yml.
- name: Register the rollback
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        facts: {has_standby: "{{ drill_regions | length > 1 }}"}
        undo:
          - role: drill
            tasks_from: zone_up
            vars: {drill_fault: "{{ drill_fault }}", drill_power_on_command: "{{ drill_power_on_command }}", monitoring_silence_seconds: 120}

- name: Start the probe and take the zone down
  ansible.builtin.import_tasks: setup.yml
