# For dr_failover.yml. The drill's keys stay until dr_failback or dr_follow, which compare and replay them.
- name: Evaluate the drill and silence the old region
  ansible.builtin.import_role:
    name: drill
    tasks_from: finish
  vars:
    monitoring_silenced: []  # noqa: var-naming[no-role-prefix] - the last task ends the other silences

# Behind a cut link, a monitor would keep paging that the active region is lost. The old region is fenced or has no
# lease, so this is safe.
- name: Reconnect the old region's monitors
  ansible.builtin.include_role:
    name: firewall
    tasks_from: rejoin
    apply:
      delegate_to: "{{ monitor }}"
  loop: "{{ cut_off_monitors }}"
  loop_control:
    loop_var: monitor
  when: inventory_hostname == ansible_play_hosts | first

- name: End the silence of everything that is up
  ansible.builtin.import_role:
    name: monitoring
    tasks_from: expire
  vars:
    monitoring_silenced: "{{ [to, region_other, 'none'] | difference([monitoring_away]) }}"
    monitoring_resolve_seconds: "{{ 60 if cut_off_monitors else 0 }}"
