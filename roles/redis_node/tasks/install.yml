- name: Assert that the image has a digest
  ansible.builtin.assert:
    that: redis_node_image is search('@sha256:')
    fail_msg: >-
      redis_node_image has no digest. Build the images and record their digests with `holdfast-deploy images
      -i INVENTORY`.
    quiet: true
  when: not ansible_check_mode

- name: Pull the image
  community.docker.docker_image_pull:
    name: "{{ redis_node_image }}"
    pull: not_present
  when: not ansible_check_mode
