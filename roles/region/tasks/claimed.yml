# For a drill of automatic failover. The agents detach their nodes right after claiming the witness, and that is cheaper
# to poll than the witness.
- name: Wait for the agents to claim the witness
  ansible.builtin.command: docker exec {{ __region_local_nodes | first }} redis-cli --raw role
  register: __region_role
  changed_when: false
  until: __region_role.stdout is match('master')
  retries: "{{ region_takeover_seconds | int }}"
  delay: 1
  failed_when: false  # the next task reports why there was no claim

- name: Explain why nothing took over
  ansible.builtin.include_tasks: no_takeover.yml
  when: >-
    ansible_play_hosts | map('extract', hostvars, ['__region_role', 'stdout']) | select('match', 'master') | length == 0
