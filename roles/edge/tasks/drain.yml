# As fence, and no request fails: the edge takes no new connection, answers what was asked, and ends within half a minute. It stays stopped across a reboot,
# until unfence. Clients must not be sent here any more.
- name: Stop the edge gracefully
  ansible.builtin.command:
    cmd: docker compose stop edge
    chdir: /opt/holdfast
  changed_when: true
