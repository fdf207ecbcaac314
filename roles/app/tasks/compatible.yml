# Sets __app_host, whose `format` is the data format for the app instances. The format is read from the host each time,
# so that no playbook or rollback can lower it.
- name: Check that the image supports the data format, the tokens and the state backend
  data_format_host:
    image: "{{ app_image }}"
    limited_clients: "{{ app_api_tokens | selectattr('prefixes', 'defined') | map(attribute='name') | list }}"
    tfstate: "{{ app_tfstate | bool }}"
  register: __app_host
