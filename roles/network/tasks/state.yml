- name: Read the host's addresses and deployment state
  network_state:
  register: __network_state

- name: Share them with the other hosts
  ansible.builtin.set_fact:
    __network_host: "{{ network_host | combine(__network_state.state) }}"
