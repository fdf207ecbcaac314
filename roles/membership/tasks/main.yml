# What the inventory's edit comes to: the fact __membership_plan, and the group `leaving` of hosts that the inventory has no more. Changes nothing, refuses
# with a cure. Needs the facts __upkeep_look (role upkeep, look) and, of zones, __redis_node_serving (role redis_node, observe).
- name: Read the marker of an unfinished change
  ansible.builtin.command: cat {{ __membership_note_file | quote }}
  register: __membership_note
  changed_when: false
  failed_when: __membership_note.rc not in [0, 1]  # 1: there is none
  check_mode: false

- name: Record this host's view
  ansible.builtin.set_fact:
    __membership_told:
      region: "{{ __upkeep_look.region }}"
      nodes: "{{ __upkeep_look.nodes }}"
      access: "{{ __upkeep_look.access | combine(app_node_access | default({})) if __upkeep_look.region else {} }}"
      serving: "{{ __redis_node_serving | default([]) }}"
      note: "{{ (__membership_note.stdout or '{}') | from_json }}"

- name: Determine which nodes join and leave
  ansible.builtin.set_fact:
    __membership_plan: "{{ __membership_all_told | membership_plan(membership_regions, membership_gone) }}"
  run_once: true

- name: Check that the change is possible
  ansible.builtin.assert:
    that: __membership_plan.refusal == ''
    fail_msg: "{{ __membership_plan.refusal }}. Nothing was changed."
    quiet: true
  run_once: true

# Each is reached at its recorded SSH host, with the settings of a host of its region that stays.
- name: Add the departing hosts to the run
  ansible.builtin.add_host:
    name: "{{ item.key }}"
    groups: leaving
    ansible_host: "{{ __membership_plan.ssh_hosts[item.key] | default(item.key) }}"
    ansible_user: "{{ item.value | extract(hostvars, 'ansible_user') | default(omit) }}"
    ansible_port: "{{ item.value | extract(hostvars, 'ansible_port') | default(omit) }}"
    ansible_ssh_private_key_file: "{{ item.value | extract(hostvars, 'ansible_ssh_private_key_file') | default(omit) }}"
    ansible_private_key_file: "{{ item.value | extract(hostvars, 'ansible_private_key_file') | default(omit) }}"
    ansible_ssh_common_args: "{{ item.value | extract(hostvars, 'ansible_ssh_common_args') | default(omit) }}"
    ansible_ssh_extra_args: "{{ item.value | extract(hostvars, 'ansible_ssh_extra_args') | default(omit) }}"
    ansible_become_password: "{{ item.value | extract(hostvars, 'ansible_become_password') | default(omit) }}"
    __membership_plan: "{{ __membership_plan }}"
    __membership_names_seconds: "{{ item.value | extract(hostvars, 'upkeep_names_seconds') }}"
  loop: "{{ __membership_plan.leaving_hosts | dict2items }}"
  changed_when: false
  no_log: true
