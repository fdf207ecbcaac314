- name: Create the engine's configuration directory
  ansible.builtin.file:
    path: /etc/docker
    state: directory
    owner: root
    group: root
    mode: "0755"

# Without docker-proxy, which ends with the engine, containers reach the ports of their own host also while the engine is down. Where somebody has turned this
# off in the kernel (it is on by default), only docker-proxy lets them reach any.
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

# What a host has of its own stays, unless it is decided here. A file that says the same in other words is left alone: each change restarts the engine.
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
    msg: Holdfast overrode {{ __docker_engine_replaced | to_json }} in /etc/docker/daemon.json. A backup of the file is in the same directory.
  when: __docker_engine_replaced | length > 0
