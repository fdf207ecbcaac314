- name: Run preflight checks
  ansible.builtin.import_tasks: preflight.yml
