- name: Install the monitoring packages
  host_packages:
    name: "{{ __monitoring_wanted_packages }}"
  register: __monitoring_packages
