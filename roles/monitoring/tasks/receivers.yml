- name: Verify the receivers and read the template files, on the control machine
  monitoring_check_receivers:
  register: __monitoring_checked

- name: Verify the receivers and templates with amtool, if it is installed
  monitoring_amtool:
    receivers: "{{ __monitoring_all_receivers | to_json }}"
    templates: "{{ __monitoring_templates | to_json }}"
  register: __monitoring_amtool
