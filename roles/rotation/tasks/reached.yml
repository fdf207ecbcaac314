- name: Mark the stage as complete
  ansible.builtin.import_tasks: store.yml
  vars:
    __rotation_state: reached
