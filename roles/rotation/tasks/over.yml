- name: Remove the old values from the store
  ansible.builtin.import_tasks: store.yml
  vars:
    __rotation_state: over
