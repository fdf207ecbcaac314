# The change stays only if a new login by key and a new privilege escalation succeed. Otherwise it is rolled back: at
# once over the connection that is still open, or by a timer on the host.
- name: Assert that the SSH server can be restarted safely
  ansible.builtin.assert:
    that: __baseline_sshd.obstacle == ''
    fail_msg: >-
      Restarting sshd on {{ inventory_hostname }} would lock {{ __baseline_login.user }} out, so its settings were not
      changed: {{ __baseline_sshd.obstacle }}. Fix /etc/ssh/sshd_config or the file in /etc/ssh/sshd_config.d, then run
      this again.
    quiet: true

- name: Read what will change, for --check and --diff
  ansible.builtin.template:
    src: sshd.conf.j2
    dest: /etc/ssh/sshd_config.d/10-holdfast.conf
    mode: "0600"
  check_mode: true
  changed_when: true

- name: Install the rollback script
  ansible.builtin.copy:
    src: holdfast-ssh-change
    dest: /usr/local/sbin/holdfast-ssh-change
    owner: root
    group: root
    mode: "0755"

- name: Install the rollback timer
  ansible.builtin.template:
    src: "{{ item }}.j2"
    dest: /etc/systemd/system/{{ item }}
    owner: root
    group: root
    mode: "0644"
  loop: [holdfast-ssh-rollback.service, holdfast-ssh-rollback.timer]

- name: Switch while the old connection is open
  when: not ansible_check_mode
  block:
    - name: Start the rollback timer and apply the settings
      ansible.builtin.command:
        argv: >-
          {{ ['/usr/local/sbin/holdfast-ssh-change', 'apply'] + (['--lock-root'] if __baseline_locks_root else []) }}
        stdin: "{{ __baseline_sshd_config }}"
        stdin_add_newline: false
      changed_when: true

    - name: Verify a new login by key
      baseline_login:
        verify: always
  rescue:
    - name: Switch back to the previous settings
      ansible.builtin.command: /usr/local/sbin/holdfast-ssh-change rollback
      changed_when: true

    - name: Stop after the rollback
      ansible.builtin.fail:
        msg: >-
          The login settings of {{ inventory_hostname }} were rolled back:
          {{ ansible_failed_result.stderr | default('', true) or ansible_failed_result.msg }}

# Mitogen would otherwise reuse its root process, and hide that sudo needs the password that was just locked.
- name: Reload the connection
  ansible.builtin.meta: reset_connection

- name: Confirm the login settings
  when: not ansible_check_mode
  block:
    - name: Stop the rollback timer, over a new connection
      ansible.builtin.command: /usr/local/sbin/holdfast-ssh-change confirm
      changed_when: true
  rescue:
    - name: Stop and leave the rollback to the timer
      ansible.builtin.fail:
        msg: >-
          The login settings of {{ inventory_hostname }} could not be confirmed, and are rolled back
          within {{ baseline_ssh_rollback_seconds }} s: {{ ansible_failed_result.stderr | default('', true)
          or ansible_failed_result.msg }} If sudo asks for root's password there, set baseline_root_login: keep.

- name: Check whether another file overrides the new settings
  baseline_sshd:
    user: "{{ __baseline_login.user }}"
