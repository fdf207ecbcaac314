- name: Give every host the deployment's data format
  ansible.builtin.import_role:
    name: data_format

- name: Correct the lock file
  ansible.builtin.include_role:
    name: versions
    tasks_from: format
    apply:
      tags: always
  vars:
    versions_data_format: "{{ data_format_detected }}"
  when:
    - data_format_detected | int != data_format_recorded | int
    - groups.zones | difference(ansible_play_hosts) | length == 0 and not ansible_check_mode
