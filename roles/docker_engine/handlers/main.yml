# One host at a time: published ports are unreachable for about a second while Docker starts. The sleep covers the two
# seconds that the service waits before it retries an unreachable node.
#
# Without the userland proxy, a container reaches its own published port only in hairpin mode, and the rollout's checks
# connect that way. Docker sets the mode when it starts a container, so those that outlive the proxy need it set here.
- name: Restart the engine
  ansible.builtin.shell: |
    set -e
    systemctl restart docker
    for network in $(docker network ls --quiet --filter label=com.docker.compose.project=holdfast); do
      for port in /sys/class/net/br-"$network"/brif/*; do
        bridge link set dev "${port##*/}" hairpin on || true  # the network may be empty, or a container just gone
      done
    done
    if [ -n "$(docker ps --quiet)" ]; then sleep 5; fi
  changed_when: true
  throttle: 1
  when: not ansible_check_mode
