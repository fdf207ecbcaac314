# Mask first, because the package starts auditd, which fails on a shared kernel and leaves a failed unit.
- name: Mask auditd on hosts that share a kernel
  ansible.builtin.file:
    src: /dev/null
    dest: "/etc/systemd/system/{{ item }}"
    state: link
    force: true
  loop: [auditd.service, audit-rules.service]
  when: not audit_owns_kernel | bool

- name: Check whether auditd is installed
  ansible.builtin.command:
    argv: [dpkg-query, --show, "--showformat=${db:Status-Status} ", auditd]
  register: __audit_found_packages
  changed_when: false
  failed_when: __audit_found_packages.rc not in [0, 1]
  check_mode: false

- name: Install auditd
  ansible.builtin.apt:
    name: auditd
    state: present
    install_recommends: false
    lock_timeout: 900
  register: __audit_packages
  when: __audit_found_packages.stdout != 'installed '
