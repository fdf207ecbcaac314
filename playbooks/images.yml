- name: Start the registry and build the images
  hosts: operations
  gather_facts: false
  become: true
  vars:
    images_holders: >-
      {{ groups.zones | difference(groups.operations) | map('extract', hostvars)
      | selectattr('preflight_passed', 'defined')
         | map(attribute='inventory_hostname') | list }}
    images_list:
      - {name: redis_node, context: "{{ playbook_dir }}/../roles/redis_node/files/image"}
      - name: app
        context: "{{ playbook_dir }}/../app"
        version: >-
          {{ lookup('ansible.builtin.file', playbook_dir ~ '/../app/src/holdfast/__init__.py')
          | regex_search('[0-9]+[.][0-9][^"]*') }}
      - {name: edge, context: "{{ playbook_dir }}/../roles/edge/files/image"}
  pre_tasks:
    - name: Check the checkout
      ansible.builtin.include_role:  # a skipped import would overwrite what preflight has read
        name: evidence
        tasks_from: checkout
        apply:
          tags: always
      when: not preflight_passed | default(false) | bool
      tags: always
  roles:
    - {role: registry, tags: [registry, images]}
    - {role: images, tags: [images]}
  post_tasks:
    - name: Record the checkout with its image lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: deployed
        rolespec_validate: false
      tags: always
