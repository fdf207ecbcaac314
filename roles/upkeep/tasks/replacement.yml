# Plans the replacement of upkeep_host from the state of all reachable hosts, or fails with a fix. Changes nothing.
# Sets __upkeep_plan, and __upkeep_steps for the confirmation prompt. Needs __redis_node_serving (role redis_node, observe.yml).
- name: Read each host's deployment state
  ansible.builtin.import_tasks: look.yml

- name: Plan the replacement
  ansible.builtin.set_fact:
    __upkeep_plan: "{{ __upkeep_states | upkeep_replacement(upkeep_host, upkeep_addresses, upkeep_regions, __upkeep_serving) }}"

- name: Assert that the host can be replaced
  ansible.builtin.assert:
    that: __upkeep_plan.refusal == ''
    fail_msg: "{{ __upkeep_plan.refusal }}. Nothing was changed."
    quiet: true
  run_once: true

- name: Describe the plan
  ansible.builtin.set_fact:
    __upkeep_steps: "{{ __upkeep_plan_lines }}"
