- name: Run preflight checks
  ansible.builtin.import_tasks: preflight.yml

- name: Read the status of both regions
  ansible.builtin.import_tasks: observe.yml
