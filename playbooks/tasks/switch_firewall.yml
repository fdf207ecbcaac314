# Established connections survive new rules, so only new connections can show what the rules break.
- name: Renew the deployment lock
  ansible.builtin.import_role:
    name: evidence
    tasks_from: renew_deployment
    rolespec_validate: false

- name: Find the other zones
  ansible.builtin.import_tasks: find_zones.yml

- name: Test connections under the old rules
  ansible.builtin.import_tasks: connect_from_zones.yml

- name: Note what must keep working
  ansible.builtin.set_fact:
    reached_before: "{{ reached_from_zones }}"

- name: Load the new rules on trial
  ansible.builtin.import_role:
    name: firewall
    tasks_from: load
    rolespec_validate: false
  any_errors_fatal: true

- name: Test connections under the new rules
  ansible.builtin.import_tasks: connect_from_zones.yml

- name: Check the zone again
  ansible.builtin.import_role:
    name: safeguards
    tasks_from: recheck
    rolespec_validate: false
  vars:
    safeguards_wait_seconds: 10  # nothing restarts, and the rollback timer is running

- name: Roll back and stop if the rules broke anything
  when: regressions | length > 0 and not accept_changes | accepts_change('health')
  vars:
    regressions: "{{ reached_before | difference(reached_from_zones) | sort + safeguards_regressions }}"
  block:
    - name: Roll back the rules
      ansible.builtin.import_role:
        name: firewall
        tasks_from: revert
        rolespec_validate: false

    - name: Stop the rollout
      ansible.builtin.fail:
        msg: >-
          The new firewall rules were rolled back on {{ inventory_hostname }}, and the rollout stopped, because these
          checks passed before the change and failed after it: {{ regressions | join('; ') }}. Correct the openings and
          networks in the inventory. If the change is not the cause, add -e accept_changes=health
      any_errors_fatal: true

- name: Keep the new rules
  ansible.builtin.import_role:
    name: firewall
    tasks_from: confirm
    rolespec_validate: false
