- name: Read the nodes' state
  ansible.builtin.import_role:
    name: redis_node
    tasks_from: observe

- name: Record the active region, if any node reports one
  ansible.builtin.set_fact:
    region_active: "{{ (serving_known | sort(attribute='epoch') | last).region }}"
  vars:
    serving_known: "{{ ansible_play_hosts | map('extract', hostvars, 'redis_node_active_regions') | flatten }}"
  when: serving_known | length > 0

# --limit may exclude the hosts that know the active region. A wrong guess would start a standby node as a primary, or
# an active node as a replica.
- name: Assert that the replication role of new nodes is known
  ansible.builtin.assert:
    that: region_active is defined or ansible_limit is not defined or redis_node_new_nodes | length == 0
    fail_msg: >-
      {{ redis_node_new_nodes | join(', ') }} has never run on {{ inventory_hostname }}, and no host in
      this run reports the active region. Rerun without --limit; hosts that are up to date stay unchanged.
      If no region is active yet, add -e region_active={{ region_active_at_first }}.
    quiet: true
