# Opens any other runbook. It must reach the service where it runs, whatever edit is pending.
- name: Read the deployed ports and names
  deployed_endpoints:
  register: __safeguards_endpoints
  failed_when: false  # this must never stop a failover

- name: Tell the engine to use them instead of the inventory's
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        deployed_values: "{{ __safeguards_values }}"
  vars:
    __safeguards_values: "{{ __safeguards_endpoints.deployed | deployed_values(safeguards_zone) }}"
  when: __safeguards_endpoints.deployed.edge_ports | default([]) | length == 2 and __safeguards_values | length > 0
