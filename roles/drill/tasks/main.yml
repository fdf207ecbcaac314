- name: Run preflight checks
  ansible.builtin.import_tasks: preflight.yml

- name: Start the probe
  ansible.builtin.import_tasks: start.yml
