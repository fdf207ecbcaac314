# Pulls the target version's images before any running container is touched.
- name: Read which images are present
  ansible.builtin.command: docker image inspect --format {% raw %}{{.Id}}{% endraw %} {{ item | quote }}
  loop: "{{ versions_target.images.values() }}"
  register: __versions_images
  changed_when: false
  failed_when: false  # 1: it is missing

# One host at a time: a pull stalls the node's disk, which must not happen on a majority at once.
- name: Pull the missing images
  ansible.builtin.shell: docker pull --quiet {{ item | quote }} && sync --file-system /var/lib
  throttle: 1
  loop: "{{ __versions_images.results | rejectattr('rc', 'eq', 0) | map(attribute='item') }}"
  register: __versions_pulled
  changed_when: __versions_pulled.rc == 0
  failed_when: false  # the next task reports failed pulls

- name: Check that the host has the images
  ansible.builtin.assert:
    that: __versions_missing | length == 0
    fail_msg: >-
      {{ inventory_hostname }} does not have {{ __versions_missing | map(attribute='item') | join(' and ') }} and
      cannot pull it: {{ __versions_missing | map(attribute='stderr') | first | default('') | truncate(300) }}.
      If the registry is down, start it. If the registry has lost the image too, choose another version from
      {{ versions_file }}, or build one with playbooks/images.yml.
    quiet: true
  vars:
    __versions_missing: "{{ __versions_pulled.results | rejectattr('rc', 'eq', 0) | list }}"

- name: Tag the current and target images
  ansible.builtin.import_role:
    name: docker_engine
    tasks_from: keep_images
    rolespec_validate: false

- name: Check the pulled image
  ansible.builtin.include_role:
    name: app
    tasks_from: compatible
