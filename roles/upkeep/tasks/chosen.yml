# Selects the hosts to update. Sets upkeep_update_plan: `hosts` in order, the plan's `lines`, and the reachable hosts
# (`there`). Needs updates.yml.
- name: Select the hosts to update
  ansible.builtin.set_fact:
    upkeep_update_plan: "{{ __upkeep_all_todo | upkeep_chosen(upkeep_reboot) }}"

- name: Show the hosts that are skipped
  ansible.builtin.debug:
    msg: "{{ upkeep_update_plan.rest }}"
  run_once: true
  when: upkeep_update_plan.rest != ''
