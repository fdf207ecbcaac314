# For a drill of automatic failover. Reads the guard directly: starting the service's command each second would slow the
# takeover.
- name: Wait for the agents to promote this region
  ansible.builtin.command: >-
    docker exec {{ __region_local_nodes | first }} redis-cli --raw hget holdfast:guard region
  register: __region_owner
  changed_when: false
  until: __region_owner.stdout == region
  retries: "{{ region_takeover_seconds | int }}"
  delay: 1
  failed_when: false  # the next tasks report why the region was not promoted

- name: Explain why nothing took over
  ansible.builtin.include_tasks: no_takeover.yml
  when: ansible_play_hosts | map('extract', hostvars, ['__region_owner', 'stdout']) | reject('eq', region) | length > 0
