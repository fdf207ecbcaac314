# Checks that only this region is active, which a switchover requires.
- name: Read the status of both regions
  ansible.builtin.import_tasks: observe.yml

- name: Check that only this region is active
  ansible.builtin.assert:
    that: __region_wrong | length == 0
    fail_msg: "{{ __region_wrong | join('. ') }}"
    quiet: true
  vars:
    __region_wrong: "{{ region_status | region_serves(region_other) }}"
