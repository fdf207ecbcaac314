- name: Read the running version
  ansible.builtin.import_tasks: look.yml

- name: Select the target version
  ansible.builtin.import_tasks: choose.yml

- name: Plan the rollout
  ansible.builtin.import_tasks: plan.yml
