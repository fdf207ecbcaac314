# Gives the fact __upkeep_look. Changes nothing.
- name: Read the host's deployment state
  upkeep_look:
    mark: "{{ __upkeep_mark }}"
    control: "{{ lookup('ansible.builtin.file', '/etc/machine-id', errors='ignore') | default('', true) }}"
  register: __upkeep_look
