- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Read the engine's settings
  ansible.builtin.import_tasks: read_daemon.yml

- name: Note whether the engine's configuration is outdated
  ansible.builtin.set_fact:
    docker_engine_outdated: "{{ __docker_engine_wanted != __docker_engine_configured }}"
