- name: Check which Docker packages are installed
  ansible.builtin.command:
    argv: "{{ ['dpkg-query', '--show', '--showformat=${db:Status-Status} '] + __docker_engine_wanted_packages }}"
  register: __docker_engine_found_packages
  changed_when: false
  failed_when: __docker_engine_found_packages.rc not in [0, 1]
  check_mode: false

- name: Install the engine's packages
  ansible.builtin.apt:
    name: "{{ __docker_engine_wanted_packages }}"
    state: present
    install_recommends: false
    lock_timeout: 900
  register: __docker_engine_packages
  when: __docker_engine_found_packages.stdout.split() != ['installed'] * (__docker_engine_wanted_packages | length)
