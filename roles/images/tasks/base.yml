- name: Check whether the base image exists
  ansible.builtin.command: docker image inspect --format {% raw %}{{.Id}}{% endraw %} {{ images_base | quote }}
  register: __images_base
  changed_when: false
  # In check mode the engine may not be installed yet.
  failed_when: >-
    __images_base.rc != 0 and 'No such image' not in __images_base.stderr | default('') and not ansible_check_mode
  check_mode: false

- name: Get the base image
  when: __images_base.rc != 0 and not ansible_check_mode
  block:
    - name: Pull the base image
      ansible.builtin.command: timeout 60 docker pull --quiet {{ images_base | quote }}
      register: __images_pull
      changed_when: __images_pull.rc == 0
      # 124 is a timeout, as on a network that drops the request. After any failed pull, the next task builds the image
      # instead.
      failed_when: __images_pull.rc not in [0, 1, 124]

    - name: Build the base image from Debian's packages
      when: __images_pull.rc != 0
      block:
        - name: Install mmdebstrap
          host_packages:
            name: mmdebstrap

        - name: Create the build directory
          ansible.builtin.file:
            path: "{{ images_build_directory }}"
            state: directory
            owner: root
            group: root
            mode: "0755"

        - name: Create the root file system
          ansible.builtin.command:
            argv:
              - mmdebstrap
              - --quiet
              - --variant=minbase
              - --include=ca-certificates
              - --dpkgopt={{ lookup('ansible.builtin.file', role_path ~ '/files/slim.cfg') }}
              - --aptopt=Acquire::Languages "none"
              - "{{ images_base_suite }}"
              - "{{ images_build_directory }}/base.tar"
            creates: "{{ images_build_directory }}/base.tar"

        - name: Import the root file system as the base image
          ansible.builtin.command:
            argv:
              - docker
              - import
              - --change
              - 'CMD ["bash"]'
              - "{{ images_build_directory }}/base.tar"
              - "{{ images_base }}"
          changed_when: true

        - name: Remove the root file system
          ansible.builtin.file:
            path: "{{ images_build_directory }}/base.tar"
            state: absent
