- name: Restart the isolation's timer
  ansible.builtin.include_role:
    name: firewall
    tasks_from: isolate
  vars:
    firewall_isolation_seconds: "{{ drill_isolation_seconds | int }}"
  when: drill_fault == 'partition' and __drill_elapsed_seconds > 0

- name: Let the clients run without the zone
  ansible.builtin.wait_for:
    timeout: "{{ [drill_outage_seconds | int - __drill_elapsed_seconds, 60] | min }}"
  delegate_to: localhost
  become: false
