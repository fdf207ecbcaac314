---
- name: Converge
  hosts: instance
  gather_facts: false
  become: true
  roles:
    - role: images
      vars:
        images_list: [{name: redis_node, context: "{{ playbook_dir }}/../../roles/redis_node/files/image"}]
    - role: redis_node
