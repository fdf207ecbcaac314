# For a drill of automatic failover. Reads the guard directly: starting the service's command each second would slow the takeover.
- name: Wait for the agents to promote this region
  ansible.builtin.command: >-
    docker exec {{ __region_local_nodes | first }} redis-cli --raw hget holdfast:guard region
  register: __region_owner
  changed_when: false
  until: __region_owner.stdout == region
  retries: "{{ region_takeover_seconds | int }}"
  delay: 1
  failed_when: false  # the next tasks report why the region was not promoted

# The condition must be the same on every host, because only the first one reads the state.
- name: Explain why nothing took over
  when: ansible_play_hosts | map('extract', hostvars, ['__region_owner', 'stdout']) | reject('eq', region) | length > 0
  block:
    - name: Read the state of automatic failover
      ansible.builtin.import_tasks: auto.yml

    - name: Fail with the agents' reason
      ansible.builtin.fail:
        msg: "{{ region }} did not take over ({{ region_auto_failover.state }}): {{ region_auto_failover.reason }}. Run dr_failover without drill and by."
