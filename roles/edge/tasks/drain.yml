# Like fence.yml, but no request fails: the edge stops accepting connections, finishes its requests and exits within 30
# seconds. It stays stopped, even across a reboot, until unfence.yml. Direct clients elsewhere first.
- name: Stop the edge gracefully
  ansible.builtin.command:
    cmd: docker compose stop edge
    chdir: /opt/holdfast
  changed_when: true
