---
- name: Prepare a host that root can log in to
  hosts: instance
  gather_facts: false
  become: true
  tasks:
    - name: Give root a password and the administrator's key
      ansible.builtin.shell:
        cmd: chpasswd && install -D -m 0600 ~{{ ansible_user }}/.ssh/authorized_keys /root/.ssh/authorized_keys
        stdin: root:{{ lookup('ansible.builtin.password', '/dev/null') }}
      changed_when: true
