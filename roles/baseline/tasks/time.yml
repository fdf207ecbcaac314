# Either the servers that are given, or Debian's pool: of both together the pool would outvote the servers.
- name: Write the time servers
  ansible.builtin.template:
    src: chrony.sources.j2
    dest: /etc/chrony/sources.d/holdfast.sources
    owner: root
    group: root
    mode: "0644"
  when: baseline_ntp_servers | length > 0
  notify: Restart the time service

- name: Remove time servers that are no longer configured
  ansible.builtin.file:
    path: /etc/chrony/sources.d/holdfast.sources
    state: absent
  when: baseline_ntp_servers | length == 0
  notify: Restart the time service

- name: Enable or disable Debian's NTP pool
  ansible.builtin.replace:
    path: /etc/chrony/chrony.conf
    regexp: "{{ '^(pool .*debian.*)$' if baseline_ntp_servers else '^' ~ __baseline_instead ~ '(pool .*)$' }}"
    replace: "{{ __baseline_instead if baseline_ntp_servers else '' }}\\1"
  notify: Restart the time service
