# Sets upkeep_host_state to the host's deployment state. Changes nothing.
- name: Read the host's deployment state
  upkeep_look:
    mark: "{{ __upkeep_marker }}"
    control: "{{ lookup('ansible.builtin.file', '/etc/machine-id', errors='ignore') | default('', true) }}"
  register: upkeep_host_state
