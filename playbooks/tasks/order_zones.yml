- name: Check the zones
  ansible.builtin.import_role:
    name: safeguards
    rolespec_validate: false

- name: Put zones that are already broken first
  ansible.builtin.set_fact:
    rollout_first: >-
      {{ ansible_play_hosts | zones_first(ansible_play_hosts | map('extract', hostvars, 'safeguards_checks'),
                                          rollout_hosts_at_once | default(1)) }}
  delegate_to: localhost
  delegate_facts: true
  run_once: true
