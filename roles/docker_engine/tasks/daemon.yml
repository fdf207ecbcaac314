- name: Create the engine's configuration directory
  ansible.builtin.file:
    path: /etc/docker
    state: directory
    owner: root
    group: root
    mode: "0755"

# docker-proxy stops with the engine. Without the proxy, containers reach their host's published ports even while the
# engine is down, but only if this kernel setting is on (the default). If it is off, the proxy is required.
- name: Check whether bridged traffic passes through iptables
  ansible.builtin.command: cat /proc/sys/net/bridge/bridge-nf-call-iptables
  register: __docker_engine_bridged
  changed_when: false
  failed_when: __docker_engine_bridged.rc not in [0, 1]
  check_mode: false

- name: Read the engine's configuration
  ansible.builtin.command: cat /etc/docker/daemon.json
  register: __docker_engine_found
  changed_when: false
  failed_when: __docker_engine_found.rc not in [0, 1]
  check_mode: false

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
      Holdfast overrode {{ __docker_engine_replaced | to_json }} in /etc/docker/daemon.json.
      A backup of the file is in the same directory.
  when: __docker_engine_replaced | length > 0
