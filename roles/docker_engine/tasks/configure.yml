- name: Configure the Docker daemon
  ansible.builtin.include_tasks: daemon.yml
  when: docker_engine_outdated | default(true)

- name: Configure access to the registry
  ansible.builtin.import_tasks: registry_access.yml

- name: Start the engine
  host_units:
    name: docker
    state: started
    enabled: true
  when: not (ansible_check_mode and __docker_engine_packages is changed)

- name: Restart the engine now if its configuration changed
  ansible.builtin.meta: flush_handlers
