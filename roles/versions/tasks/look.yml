# Gives the fact __versions_here: what runs on this host, and what the inventory comes to. Changes nothing.
- name: Read which version the host was given
  ansible.builtin.include_role: {name: app, tasks_from: version}

- name: Read which images run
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

- name: Record what runs
  ansible.builtin.set_fact:
    __versions_here: "{{ __versions_seen.stdout_lines | versions_here(__app_version.given) }}"
