- name: Start the registry service
  host_units:
    name: docker-registry
    state: started
    enabled: true
  when: not (ansible_check_mode and __registry_packages is changed)

- name: Restart the registry now if its configuration changed
  ansible.builtin.meta: flush_handlers

- name: Wait for the registry
  ansible.builtin.wait_for:
    port: "{{ registry_port | int }}"
    timeout: 30
  when: not ansible_check_mode
