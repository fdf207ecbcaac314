- name: Renew the deployment lock
  ansible.builtin.import_role:
    name: evidence
    tasks_from: renew_deployment
    rolespec_validate: false

- name: Record the step
  ansible.builtin.import_role:
    name: safeguards
    tasks_from: begin
    rolespec_validate: false
