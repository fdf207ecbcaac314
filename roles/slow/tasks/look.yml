# All hosts measure at the same time, for some seconds. One that says nothing is named in the table.
- name: Read the host's latency measurements
  ansible.builtin.command: holdfast slow --json
  register: __slow_look
  changed_when: false
  failed_when: false  # tell.yml says which host did not measure
  check_mode: false
