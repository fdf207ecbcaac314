- name: Pull the image
  host_image:
    name: "{{ app_image }}"

- name: Check the image
  ansible.builtin.import_tasks: compatible.yml

- name: Keep the previous image for a rollback
  ansible.builtin.import_role:
    name: docker_engine
    tasks_from: keep_images
    rolespec_validate: false
