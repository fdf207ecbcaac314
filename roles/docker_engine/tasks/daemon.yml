- name: Create the engine's configuration directory
  ansible.builtin.file:
    path: /etc/docker
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Read the engine's settings
  ansible.builtin.import_tasks: read_daemon.yml

# Keeps the host's own settings unless this role overrides them. Compares parsed JSON, because every rewrite restarts
# the engine.
- name: Write the engine's configuration
  ansible.builtin.copy:
    content: "{{ __docker_engine_wanted | to_nice_json }}\n"
    dest: /etc/docker/daemon.json
    owner: root
    group: root
    mode: "0644"
    backup: true
    validate: dockerd --validate --config-file %s
  when: __docker_engine_wanted != __docker_engine_configured
  notify: Restart the engine

- name: Report overridden daemon settings
  ansible.builtin.debug:
    msg: >-
      WARNING: Holdfast overrode {{ __docker_engine_replaced | to_json }} in /etc/docker/daemon.json on
      {{ inventory_hostname }}. A backup of the file is in the same directory.
  when: __docker_engine_replaced | length > 0
