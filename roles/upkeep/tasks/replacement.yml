# Plans the replacement of upkeep_host from the state of all reachable hosts, or fails with a fix. Changes nothing.
# Sets upkeep_replace_plan, and upkeep_replace_steps for the confirmation prompt. Needs redis_node_active_regions (role
# redis_node, observe.yml).
- name: Read each host's deployment state
  ansible.builtin.import_tasks: look.yml

- name: Plan the replacement
  ansible.builtin.set_fact:
    upkeep_replace_plan: >-
      {{ __upkeep_states | upkeep_replacement(upkeep_host, upkeep_addresses, upkeep_regions, __upkeep_serving) }}

- name: Assert that the host can be replaced
  ansible.builtin.assert:
    that: upkeep_replace_plan.refusal == ''
    fail_msg: "{{ upkeep_replace_plan.refusal }}. Nothing was changed."
    quiet: true
  run_once: true

- name: Describe the plan
  ansible.builtin.set_fact:
    upkeep_replace_steps: >-
      {{ upkeep_replace_plan | replacement_steps(upkeep_addresses[upkeep_host], upkeep_only_here) }}
