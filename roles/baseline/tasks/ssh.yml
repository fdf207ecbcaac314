- name: Read which user Ansible connects as
  baseline_login:
    verify: never
  register: __baseline_login

- name: Read the state of the SSH server and of root's password
  baseline_sshd:
    user: "{{ __baseline_login.user }}"
  register: __baseline_sshd

- name: Switch to the new login settings, with a rollback
  ansible.builtin.include_tasks: ssh_switch.yml
  when: __baseline_sshd.config != __baseline_sshd_config or __baseline_locks_root or __baseline_sshd.pending
