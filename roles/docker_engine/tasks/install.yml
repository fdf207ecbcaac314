- name: Install the engine's packages
  host_packages:
    name: "{{ __docker_engine_wanted_packages }}"
  register: __docker_engine_packages
