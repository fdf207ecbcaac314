- name: Run preflight checks before anything is silenced
  ansible.builtin.import_tasks: preflight.yml

- name: Register the end of the silence, however the drill stops
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        undo:
          - role: monitoring
            tasks_from: expire
            always: true
            vars:
              monitoring_resolve_seconds: 0

- name: Silence alerts while the drill runs
  ansible.builtin.include_role:
    name: monitoring
    tasks_from: silence
  vars:
    monitoring_silence_seconds: "{{ __drill_silence_seconds }}"
    monitoring_renewal:
      heartbeat_file: "{{ drill_directory }}/.heartbeat"
      limit_seconds: "{{ drill_seconds | int }}"

- name: Start the probe
  ansible.builtin.import_tasks: start.yml

- name: Inject a network partition
  when: drill_fault in ['partition', 'link'] and inventory_hostname in drill_hosts
  block:
    - name: Register the rollback of the partition
      ansible.builtin.set_stats:
        data:
          holdfast_evidence:
            undo: [{role: firewall, tasks_from: rejoin, first: true}]

    - name: Isolate the hosts
      ansible.builtin.include_role:
        name: firewall
        tasks_from: isolate
      when: drill_fault == 'partition'

    - name: Cut the link to the other region and the witness
      ansible.builtin.include_role:
        name: firewall
        tasks_from: cut_link
      when: drill_fault == 'link'

    # Use the time at which the rules took effect. Connecting and writing them can take many seconds, and an earlier
    # time would understate the RPO by that much.
    - name: Record when the partition began
      ansible.builtin.set_stats:
        data:
          holdfast_evidence:
            fault: "{{ __drill_fault_record | combine({'at': firewall_isolated_at}) }}"
