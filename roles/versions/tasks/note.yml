# Adds the version that a playbook has deployed to the history, as runbooks do.
- name: Read the running version
  ansible.builtin.import_tasks: look.yml

- name: Identify the version
  ansible.builtin.set_fact:
    __versions_noted: "{{ __versions_hosts | versions_running(versions_known, versions_locked) }}"
  run_once: true

- name: Record it if every host runs it
  ansible.builtin.include_tasks: record.yml
  vars:
    __versions_images: "{{ __versions_hosts.values() | map(attribute='images') | unique }}"
  when: __versions_images | length == 1 and __versions_images[0].values() | map('length') | unique == [1]
