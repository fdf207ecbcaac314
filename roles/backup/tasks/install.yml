- name: Assert that the image has a digest
  ansible.builtin.assert:
    that: backup_image is search('@sha256:')
    fail_msg: >-
      backup_image has no digest. Build the images and record their digests with `holdfast-deploy images -i INVENTORY`.
    quiet: true
  when: not ansible_check_mode

- name: Install restic
  ansible.builtin.import_tasks: restic.yml

- name: Pull the image
  community.docker.docker_image_pull:
    name: "{{ backup_image }}"
    pull: not_present
  when: not ansible_check_mode

# site.yml skips this check, because role app has just checked the same image.
- name: Check that the image supports the data format
  data_format_host:
    image: "{{ backup_image }}"
  when: not preflight_passed | default(false) | bool
