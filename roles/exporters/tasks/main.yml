- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Export host metrics
  ansible.builtin.import_tasks: host.yml

- name: Export container metrics
  ansible.builtin.import_tasks: containers.yml
  when: exporters_containers | length > 0

- name: Apply configuration changes
  ansible.builtin.meta: flush_handlers
