# Imported by dr_failover.yml before the switch. A drill's network fault ends by itself after four minutes, unless it is
# made persistent. With by=agents, phase 4 is skipped and _drill_isolate_after_takeover.yml does this instead.
- name: "4 Prepare: keep a drill's isolation in place"
  hosts: zones:!region_{{ to | default('*', true) }}
  become: true
  any_errors_fatal: true
  tasks:
    - name: Make the isolation persistent, or abort
      ansible.builtin.include_role:
        name: firewall
        tasks_from: persist
        rolespec_validate: false
      when: >-
        drill | default(false) | bool and fault | default('') in ['partition', 'link'] and not ansible_check_mode
