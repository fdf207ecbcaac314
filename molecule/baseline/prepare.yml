---
- name: Prepare a host with insecure settings
  hosts: instance
  gather_facts: false
  become: true
  tasks:
    - name: Give root a password and the administrator's key
      ansible.builtin.shell:
        cmd: chpasswd && install -D -m 0600 ~{{ ansible_user }}/.ssh/authorized_keys /root/.ssh/authorized_keys
        stdin: root:{{ lookup('ansible.builtin.password', '/dev/null') }}
      changed_when: true

    - name: Disable automatic updates, which Debian's package would enable without the role
      ansible.builtin.copy:
        content: |
          APT::Periodic::Unattended-Upgrade "0";
        dest: /etc/apt/apt.conf.d/30disabled
        mode: "0644"
