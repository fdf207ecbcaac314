- name: Create the image's source directory
  ansible.builtin.file:
    path: "{{ images_build_directory }}/{{ image.name }}-{{ __images_hashes[image.name][:12] }}"
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Pack the image's sources
  ansible.builtin.command:
    argv:
      - tar
      - -C
      - "{{ image.context }}"
      - --exclude=build
      - --exclude=tests
      - --exclude=__pycache__
      - --exclude=.env
      - --exclude=.secrets
      - "--exclude=.*_cache"
      - "--exclude=*.egg-info"
      - -czf
      - "{{ __images_archive }}"
      - .
  changed_when: true
  delegate_to: localhost
  become: false

- name: Upload the image's sources
  ansible.builtin.unarchive:
    src: "{{ __images_archive }}"
    dest: "{{ images_build_directory }}/{{ image.name }}-{{ __images_hashes[image.name][:12] }}"
    owner: root
    group: root

- name: Remove the packed sources
  ansible.builtin.file:
    path: "{{ __images_archive }}"
    state: absent
  delegate_to: localhost
  become: false

- name: Give the build the extra CA certificates
  ansible.builtin.import_tasks: extra_ca.yml

- name: Build the image
  community.docker.docker_image_build:
    name: "{{ images_registry_address }}/holdfast/{{ image.name }}"
    tag: "{{ __images_hashes[image.name][:12] }}"
    path: "{{ images_build_directory }}/{{ image.name }}-{{ __images_hashes[image.name][:12] }}"
    args:
      BASE_IMAGE: "{{ images_base }}"
      VERSION: "{{ image.version | default(omit) }}"
    network: host
    rebuild: always
    nocache: true
    secrets: >-
      {{ [{'id': 'extra_ca', 'type': 'file', 'src': images_build_directory ~ '/extra_ca.pem'}]
      if images_extra_ca_certificates != '' else [] }}

- name: Check the image before pushing it
  ansible.builtin.include_tasks: check.yml
  loop:
    - name: "{{ image.name }}"
      reference: "{{ images_registry_address }}/holdfast/{{ image.name }}:{{ __images_hashes[image.name][:12] }}"
  loop_control:
    loop_var: images_checked
    label: "{{ image.name }}"

- name: Check the image's Redis release
  ansible.builtin.import_tasks: check_series.yml

- name: Push the image
  community.docker.docker_image_push:
    name: "{{ images_registry_address }}/holdfast/{{ image.name }}"
    tag: "{{ __images_hashes[image.name][:12] }}"

- name: Read the image's digest
  community.docker.docker_image_info:
    name: "{{ images_registry_address }}/holdfast/{{ image.name }}:{{ __images_hashes[image.name][:12] }}"
  register: __images_built

- name: Record the image's digest
  ansible.builtin.copy:
    content: "{{ __images_header ~ (images_locked | combine(__images_record, recursive=true) | to_nice_yaml) }}"
    dest: "{{ images_lock_file }}"
    mode: "0644"
  vars:
    __images_record: >-
      {{ {image.name: __images_built.images[0].RepoDigests | select('match', images_registry_address) | first,
          'sources': {image.name: __images_hashes[image.name]}} }}
  delegate_to: localhost
  become: false
