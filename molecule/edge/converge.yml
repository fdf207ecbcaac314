---
- name: Converge
  hosts: instance
  gather_facts: false
  become: true
  roles:
    - role: images
      vars:
        images_list: [{name: edge, context: "{{ playbook_dir }}/../../roles/edge/files/image"}]
    - role: edge
