# What replacing upkeep_host comes to, from what all hosts that answer say: the facts __upkeep_plan, and __upkeep_steps for whoever confirms it.
# Changes nothing, refuses with a cure.
# Needs the fact __redis_node_serving of the zones (role redis_node, observe).
- name: Read each host's deployment state
  ansible.builtin.import_tasks: look.yml

- name: Plan the replacement
  ansible.builtin.set_fact:
    __upkeep_plan: "{{ __upkeep_told | upkeep_replacement(upkeep_host, upkeep_addresses, upkeep_regions, __upkeep_serving) }}"

- name: Assert that the host can be replaced
  ansible.builtin.assert:
    that: __upkeep_plan.refusal == ''
    fail_msg: "{{ __upkeep_plan.refusal }}. Nothing was changed."
    quiet: true
  run_once: true

- name: Describe the plan
  ansible.builtin.set_fact:
    __upkeep_steps: "{{ __upkeep_words }}"
