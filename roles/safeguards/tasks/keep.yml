# Opens any other runbook. It must reach the service where it runs, whatever edit is pending.
- name: Read the deployed ports and names
  deployed_service:
    nodes: []
  register: __safeguards_found
  failed_when: false  # this must never stop a failover

- name: Tell the engine to use them instead of the inventory's
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        deployed_values: "{{ __safeguards_values }}"
  vars:
    __safeguards_values: "{{ __safeguards_found.deployed | default({}) | deployed_values(safeguards_zone) }}"
  when: __safeguards_found.deployed.edge_ports | default([]) | length > 0 and __safeguards_values | length > 0
