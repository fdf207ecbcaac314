---
- name: Prepare the registry
  ansible.builtin.import_playbook: ../shared/registry.yml

- name: Prepare Docker
  ansible.builtin.import_playbook: ../shared/docker.yml
