# Sets __versions_here: the version that this host runs, and the one that the inventory defines. Changes nothing.
- name: Read the host's configured version
  ansible.builtin.include_role:
    name: app
    tasks_from: version

- name: List the running images
  ansible.builtin.command:
    argv:
      - docker
      - ps
      - --all
      - --no-trunc  # with the digest of each image
      - --filter=label=com.docker.compose.project=holdfast
      - --filter=label=com.docker.compose.oneoff=False
      - --format={% raw %}{{.Names}} {{.Image}} {{.Label "io.holdfast.version"}}{% endraw %}
  register: __versions_seen
  changed_when: false
  check_mode: false

- name: Record the running version
  ansible.builtin.set_fact:
    __versions_here: "{{ __versions_seen.stdout_lines | versions_here(app_host_version.given) }}"
