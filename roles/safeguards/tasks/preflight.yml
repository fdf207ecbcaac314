- name: Read what is deployed
  deployed_service:
    nodes: "{{ __safeguards_nodes }}"
  register: __safeguards_found

# A runbook that imports the playbooks may change the region epoch itself.
- name: Note the region epoch
  ansible.builtin.set_fact:
    safeguards_is_deployed: "{{ __safeguards_found.deployed.exists }}"
    safeguards_unverified_steps: "{{ __safeguards_found.unverified }}"
    __safeguards_epoch: >-
      {{ 0 if lookup('ansible.builtin.env', 'HOLDFAST_RUN')
      else __safeguards_all_hosts | map(attribute='epoch') | max }}

- name: Check that clients and peers keep what they rely on
  review_change:
    risks: "{{ __safeguards_found.deployed | service_risks(safeguards_zone, __safeguards_all_hosts) }}"
