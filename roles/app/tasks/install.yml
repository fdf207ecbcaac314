- name: Assert that the image has a digest
  ansible.builtin.assert:
    that: app_image is search('@sha256:')
    fail_msg: >-
      app_image has no digest. Build the images and record their digests with `holdfast-deploy images -i INVENTORY`.
    quiet: true
  when: not ansible_check_mode

- name: Pull the image
  community.docker.docker_image_pull:
    name: "{{ app_image }}"
    pull: not_present
  when: not ansible_check_mode

- name: Check the image
  ansible.builtin.import_tasks: compatible.yml

- name: Keep the previous image for a rollback
  ansible.builtin.import_role:
    name: docker_engine
    tasks_from: keep_images
    rolespec_validate: false
