- name: Refuse settings that were rolled back
  ansible.builtin.import_tasks: agreed.yml
