---
- name: Prepare the registry
  ansible.builtin.import_playbook: ../shared/registry.yml
