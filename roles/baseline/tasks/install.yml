- name: Install the base packages
  host_packages:
    name: "{{ __baseline_wanted_packages }}"
    update_cache: true
    cache_valid_time: 86400
  register: __baseline_packages
  until: __baseline_packages is succeeded
  retries: 2
  delay: 5
