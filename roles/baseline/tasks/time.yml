# Use either the configured servers or Debian's pool. With both, the pool would outvote the servers.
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
    regexp: "{{ '^(pool .*debian.*)$' if baseline_ntp_servers else '^' ~ __baseline_disabled_prefix ~ '(pool .*)$' }}"
    replace: "{{ __baseline_disabled_prefix if baseline_ntp_servers else '' }}\\1"
  notify: Restart the time service

# Leases tolerate clock rates that differ by 1/7. By default chrony slews by up to 1/12, and two hosts may do so in
# opposite directions.
- name: Limit the slew rate
  ansible.builtin.copy:
    content: "maxslewrate {{ __baseline_max_slew_ppm }}\n"
    dest: /etc/chrony/conf.d/holdfast.conf
    owner: root
    group: root
    mode: "0644"
  notify: Restart the time service

- name: Read chrony's effective configuration
  ansible.builtin.command: chronyd -p
  register: __baseline_chrony
  changed_when: false
  when: not ansible_check_mode

# Append the limit, because chrony uses the last maxslewrate directive.
- name: Limit the slew rate where chrony.conf ignores or overrides the drop-in
  ansible.builtin.shell: printf '\nmaxslewrate %s\n' {{ __baseline_max_slew_ppm }} >> /etc/chrony/chrony.conf
  changed_when: true
  when:
    - not ansible_check_mode
    - >-
      __baseline_chrony.stdout | regex_findall('(?im)^maxslewrate (.+)') | last | default('inf')
      | float > __baseline_max_slew_ppm
  notify: Restart the time service
