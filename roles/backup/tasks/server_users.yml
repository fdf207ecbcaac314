# Each host has a user that can write only to its own repository. For an unknown user, htpasswd exits without reading
# the password, so cat drains stdin to prevent a broken pipe.
- name: Verify each host's password on the server
  ansible.builtin.shell:
    cmd: >-
      htpasswd -v -i /etc/restic-rest-server/users.htpasswd {{ item | quote }}; known=$?; cat > /dev/null; exit $known
    stdin: "{{ (backup_server_secret ~ '/' ~ item) | hash('sha256') }}"
  loop: "{{ backup_server_users | union(backup_server_log_hosts) }}"
  register: __backup_password_checks
  changed_when: false
  failed_when: __backup_password_checks.rc not in [0, 1, 2, 3, 6]
  check_mode: false
  no_log: true
  when: not (ansible_check_mode and __backup_server_packages is changed)

- name: Write new and changed password hashes
  ansible.builtin.command: htpasswd -B -i /etc/restic-rest-server/users.htpasswd {{ item.item | quote }}
  args:
    stdin: "{{ (backup_server_secret ~ '/' ~ item.item) | hash('sha256') }}"
  loop: "{{ __backup_password_checks.results | rejectattr('skipped', 'defined') | rejectattr('rc', 'eq', 0) }}"
  changed_when: true
  no_log: true
  notify: Restart the repository server

- name: List the server's users
  ansible.builtin.command: cut -d":" -f1 /etc/restic-rest-server/users.htpasswd
  register: __backup_found_users
  changed_when: false
  check_mode: false
  when: not (ansible_check_mode and __backup_server_packages is changed)

- name: Remove the users of former hosts
  ansible.builtin.command: htpasswd -D /etc/restic-rest-server/users.htpasswd {{ item | quote }}
  loop: >-
    {{ __backup_found_users.stdout_lines | default([]) | reject('match', '^(#|$)')
    | difference(backup_server_users + backup_server_log_hosts) }}
  changed_when: true
  notify: Restart the repository server

- name: Set the password file's permissions
  ansible.builtin.file:
    path: /etc/restic-rest-server/users.htpasswd
    owner: root
    group: restic-rest-server
    mode: "0640"
  when: not (ansible_check_mode and __backup_server_packages is changed)
