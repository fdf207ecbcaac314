- name: Run preflight checks
  ansible.builtin.import_tasks: preflight.yml

- name: List leftovers
  ansible.builtin.import_tasks: list.yml

- name: Remove the named leftovers
  ansible.builtin.import_tasks: remove.yml
