- name: Run preflight checks
  ansible.builtin.import_tasks: preflight.yml

- name: Read the host's deployment state
  ansible.builtin.import_tasks: look.yml
