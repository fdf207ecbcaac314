- name: Check which base packages are installed
  ansible.builtin.command:
    argv: "{{ ['dpkg-query', '--show', '--showformat=${db:Status-Status} '] + __baseline_wanted_packages }}"
  register: __baseline_found_packages
  changed_when: false
  failed_when: __baseline_found_packages.rc not in [0, 1]
  check_mode: false

- name: Install the base packages
  ansible.builtin.apt:
    name: "{{ __baseline_wanted_packages }}"
    state: present
    update_cache: true
    cache_valid_time: 86400
    install_recommends: false
    lock_timeout: 900
  register: __baseline_packages
  until: __baseline_packages is succeeded
  retries: 2
  delay: 5
  when: __baseline_found_packages.stdout.split() != ['installed'] * (__baseline_wanted_packages | length)
