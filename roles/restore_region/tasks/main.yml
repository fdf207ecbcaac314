- name: Run preflight checks
  ansible.builtin.import_tasks: preflight.yml

- name: Detect the active region
  ansible.builtin.import_tasks: side.yml
