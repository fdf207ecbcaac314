# Waits until the host is back in service: its nodes vote (or replicate, in a standby region) and its edge serves from
# its own zone.
- name: Wait for the host's nodes to vote or replicate
  ansible.builtin.command: holdfast region status
  register: __upkeep_status
  changed_when: false
  check_mode: false
  until: __upkeep_status.rc == 0 and __upkeep_nodes_wrong | length == 0
  retries: "{{ (upkeep_ready_seconds | int / 2) | int }}"
  delay: 1
  failed_when: false  # the next task reports the node and the fix

- name: Assert that the host's nodes are back in service
  ansible.builtin.assert:
    that: __upkeep_status.rc == 0 and __upkeep_nodes_wrong | length == 0
    fail_msg: >-
      {{ inventory_hostname }} is not back in service: {{ __upkeep_nodes_wrong | join(', ')
      or __upkeep_status.stderr_lines | last | default('holdfast region status failed') }}. The other hosts are still
      serving. Run `sudo holdfast health` on {{ inventory_hostname }}, fix the cause, and rerun this command.
    quiet: true

# No certificate check: the host queries its own edge by address, which a custom certificate may not cover.
- name: Wait for the edge to serve from its own zone
  ansible.builtin.uri:
    url: "{{ item }}/health"
    validate_certs: false
    use_proxy: false
    status_code: [200, 503]
  loop: "{{ upkeep_urls }}"
  register: __upkeep_answer
  until: >-
    (__upkeep_answer.json | default({})).zone | default('') | string == upkeep_zone | string
    and (__upkeep_answer.status == 200 or (__upkeep_status.stdout | from_json).serving_epoch == 0)
  retries: "{{ upkeep_ready_seconds | int }}"
  delay: 1
