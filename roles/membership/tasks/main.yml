# Plans the membership change that the inventory calls for, or fails with a fix. Changes nothing.
# Sets membership_change, and adds the hosts that were removed from the inventory to the group `leaving`.
# Needs upkeep_host_state (role upkeep, look.yml) and, on zone hosts, redis_node_active_regions (role redis_node,
# observe.yml).
- name: Read the marker of an unfinished change
  ansible.builtin.command: cat {{ __membership_marker_file | quote }}
  register: __membership_marker
  changed_when: false
  failed_when: __membership_marker.rc not in [0, 1]  # 1: no marker
  check_mode: false

- name: Record this host's view
  ansible.builtin.set_fact:
    __membership_report:
      region: "{{ upkeep_host_state.region }}"
      nodes: "{{ upkeep_host_state.nodes }}"
      access: >-
        {{ upkeep_host_state.access | combine(app_node_access | default({})) if upkeep_host_state.region else {} }}
      serving: "{{ redis_node_active_regions | default([]) }}"
      note: "{{ (__membership_marker.stdout or '{}') | from_json }}"

- name: Determine which nodes join and leave
  ansible.builtin.set_fact:
    membership_change: "{{ __membership_reports | membership_plan(membership_regions, membership_gone) }}"
  run_once: true

- name: Check that the change is possible
  ansible.builtin.assert:
    that: membership_change.refusal == ''
    fail_msg: "{{ membership_change.refusal }}. Nothing was changed."
    quiet: true
  run_once: true

# Connect to each departing host at its recorded SSH address, with the SSH settings of a remaining host in its region.
- name: Add the departing hosts to the run
  ansible.builtin.add_host:
    name: "{{ item.key }}"
    groups: leaving
    ansible_host: "{{ membership_change.ssh_hosts[item.key] | default(item.key) }}"
    ansible_user: "{{ item.value | extract(hostvars, 'ansible_user') | default(omit) }}"
    ansible_port: "{{ item.value | extract(hostvars, 'ansible_port') | default(omit) }}"
    ansible_ssh_private_key_file: "{{ item.value | extract(hostvars, 'ansible_ssh_private_key_file') | default(omit) }}"
    ansible_private_key_file: "{{ item.value | extract(hostvars, 'ansible_private_key_file') | default(omit) }}"
    ansible_ssh_common_args: "{{ item.value | extract(hostvars, 'ansible_ssh_common_args') | default(omit) }}"
    ansible_ssh_extra_args: "{{ item.value | extract(hostvars, 'ansible_ssh_extra_args') | default(omit) }}"
    ansible_become_password: "{{ item.value | extract(hostvars, 'ansible_become_password') | default(omit) }}"
    membership_change: "{{ membership_change }}"
    __membership_dns_seconds: "{{ item.value | extract(hostvars, 'upkeep_names_seconds') }}"
  loop: "{{ membership_change.leaving_hosts | dict2items }}"
  changed_when: false
  no_log: true
