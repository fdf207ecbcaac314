# Measures latency on all hosts at once, for a few seconds.
- name: Read the host's latency measurements
  ansible.builtin.command: holdfast slow --json
  register: __slow_result
  changed_when: false
  failed_when: false  # tell.yml lists the hosts without a result
  check_mode: false
