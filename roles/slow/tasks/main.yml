- name: Run preflight checks
  ansible.builtin.import_tasks: preflight.yml

- name: Measure latency on each host
  ansible.builtin.import_tasks: look.yml

- name: Report the slow part
  ansible.builtin.import_tasks: tell.yml
