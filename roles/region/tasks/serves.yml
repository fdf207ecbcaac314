# The region serves, and the other one does not: what a planned change of region begins with.
- name: Read what the nodes of both regions say
  ansible.builtin.import_tasks: observe.yml

- name: Assert that this region serves, and the other one does not
  ansible.builtin.assert:
    that: __region_wrong | length == 0
    fail_msg: "{{ __region_wrong | join('. ') }}"
    quiet: true
  vars:
    __region_wrong: "{{ __region_seen | region_serves(region_other) }}"
