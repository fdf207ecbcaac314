# Selects the hosts to update. Sets __upkeep_chosen: `hosts` in order, the plan's `lines`, and the reachable hosts (`there`). Needs
# updates.yml.
- name: Select the hosts to update
  ansible.builtin.set_fact:
    __upkeep_chosen: "{{ __upkeep_all_todo | upkeep_chosen(upkeep_reboot) }}"

- name: Show the hosts that are skipped
  ansible.builtin.debug:
    msg: "{{ __upkeep_chosen.rest }}"
  run_once: true
  when: __upkeep_chosen.rest != ''

- name: Check quorum without each selected host
  ansible.builtin.include_tasks: others.yml
  when:
    - inventory_hostname in __upkeep_chosen.hosts and not __upkeep_chosen.goes_on
    - upkeep_region != '' and upkeep_region == __upkeep_serving
