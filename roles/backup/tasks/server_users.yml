# Who may write to which repository. If it does not find the user, htpasswd ends without having read the password, and whoever hands it over would meet a
# broken pipe: cat reads it then.
- name: Verify each host's password on the server
  ansible.builtin.shell:
    cmd: htpasswd -v -i /etc/restic-rest-server/users.htpasswd {{ item | quote }}; known=$?; cat > /dev/null; exit $known
    stdin: "{{ (backup_server_secret ~ '/' ~ item) | hash('sha256') }}"
  loop: "{{ backup_server_users | union(backup_server_log_hosts) }}"
  register: __backup_known
  changed_when: false
  failed_when: __backup_known.rc not in [0, 1, 2, 3, 6]
  check_mode: false
  no_log: true
  when: not (ansible_check_mode and __backup_server_packages is changed)

- name: Write new and changed password hashes
  ansible.builtin.command: htpasswd -B -i /etc/restic-rest-server/users.htpasswd {{ item.item | quote }}
  args:
    stdin: "{{ (backup_server_secret ~ '/' ~ item.item) | hash('sha256') }}"
  loop: "{{ __backup_known.results | rejectattr('skipped', 'defined') | rejectattr('rc', 'eq', 0) }}"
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
  loop: "{{ __backup_found_users.stdout_lines | default([]) | reject('match', '^(#|$)') | difference(backup_server_users + backup_server_log_hosts) }}"
  changed_when: true
  notify: Restart the repository server

- name: Set the password file's permissions
  ansible.builtin.file:
    path: /etc/restic-rest-server/users.htpasswd
    owner: root
    group: restic-rest-server
    mode: "0640"
  when: not (ansible_check_mode and __backup_server_packages is changed)
