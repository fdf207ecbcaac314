- name: Store the stage's values
  ansible.builtin.import_tasks: store.yml
  vars:
    __rotation_state: "{{ rotation_step }}"
