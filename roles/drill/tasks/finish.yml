- name: Stop the probe and compute RTO and RPO
  ansible.builtin.import_tasks: end.yml

- name: Record the alerts that fired and remove the silence
  ansible.builtin.include_role:
    name: monitoring
    tasks_from: unsilence
