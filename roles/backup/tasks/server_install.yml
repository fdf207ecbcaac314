- name: Install the repository server's packages
  host_packages:
    name: "{{ ['restic'] + __backup_server_more_packages[__backup_kind] }}"
  register: __backup_server_packages

- name: Write the restore image's Dockerfile
  host_files:
    owner: root
    group: root
    files:
      - directory: /opt/holdfast-restore
        mode: "0755"
      - dest: /opt/holdfast-restore/Dockerfile
        src: image/Dockerfile
        mode: "0644"
        when: not ansible_check_mode or backup_image != ''

- name: Assert that the image has a digest
  ansible.builtin.assert:
    that: backup_image is search('@sha256:')
    fail_msg: >-
      backup_image has no digest. Build the images and record their digests with `holdfast-deploy images -i INVENTORY`.
    quiet: true
  when: not ansible_check_mode

- name: Build the image for restore drills
  community.docker.docker_image_build:
    name: "{{ __backup_restore_image | split(':') | first }}"
    tag: "{{ __backup_restore_image | split(':') | last }}"
    path: /opt/holdfast-restore
    args:
      APP_IMAGE: "{{ backup_image }}"
    network: host
  when: not ansible_check_mode
