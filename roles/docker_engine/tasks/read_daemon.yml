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
