# Imported by dr_failover.yml after the switch. Does what _drill_isolate_after_fence.yml does, for a drill with
# by=agents.
- name: "6 Verify: with by=agents, keep the isolation in place"
  hosts: zones:!region_{{ to | default('*', true) }}
  become: true
  vars:
    next_step: >-
      run `holdfast-deploy verify -i INVENTORY`; {{ to }} is already active, so do not repeat the failover
  tasks:
    - name: Make the isolation persistent
      ansible.builtin.include_role:
        name: firewall
        tasks_from: persist
        rolespec_validate: false
      when:
        - failover_by_itself
        - drill | default(false) | bool and fault | default('') in ['partition', 'link'] and not ansible_check_mode
