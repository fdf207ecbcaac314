- name: Refuse settings that were rolled back
  ansible.builtin.include_role:
    name: app
    tasks_from: refuse_rolled_back
  vars:
    app_version_history: "{{ versions_known }}"
