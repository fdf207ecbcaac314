- name: Check for the monitoring packages
  ansible.builtin.command:
    argv: "{{ ['dpkg-query', '--show', '--showformat=${db:Status-Status} '] + __monitoring_wanted_packages }}"
  register: __monitoring_found_packages
  changed_when: false
  failed_when: __monitoring_found_packages.rc not in [0, 1]
  check_mode: false

- name: Install the monitoring packages
  ansible.builtin.apt:
    name: "{{ __monitoring_wanted_packages }}"
    state: present
    install_recommends: false
    lock_timeout: 900
  register: __monitoring_packages
  when: __monitoring_found_packages.stdout.split() != ['installed'] * __monitoring_wanted_packages | length
