# Takes the zone down. Run on that zone's host, after zone_plan.yml.
- name: Record whether there is a standby
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        facts:
          has_standby: "{{ drill_regions | length > 1 }}"

- name: Start the probe and take the zone down
  ansible.builtin.import_tasks: setup.yml
