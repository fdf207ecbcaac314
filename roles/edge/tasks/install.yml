- name: Assert that the image has a digest
  ansible.builtin.assert:
    that: edge_image is search('@sha256:')
    fail_msg: >-
      edge_image has no digest. Build the images and record their digests with `holdfast-deploy images -i INVENTORY`.
    quiet: true
  when: not ansible_check_mode

- name: Pull the image
  community.docker.docker_image_pull:
    name: "{{ edge_image }}"
    pull: not_present
  when: not ansible_check_mode

- name: Keep the previous image for a rollback
  ansible.builtin.import_role:
    name: docker_engine
    tasks_from: keep_images
    rolespec_validate: false
