# One host at a time: published ports are unreachable for about a second while Docker starts. The sleep covers the two
# seconds that the service waits before it retries an unreachable node.
- name: Restart the engine
  ansible.builtin.shell: |
    set -e
    systemctl restart docker
    if [ -n "$(docker ps --quiet)" ]; then sleep 5; fi
  changed_when: true
  throttle: 1
  when: not ansible_check_mode
