# Mask first, because the package starts auditd, which fails on a shared kernel and leaves a failed unit.
- name: Mask auditd on hosts that share a kernel
  ansible.builtin.file:
    src: /dev/null
    dest: "/etc/systemd/system/{{ item }}"
    state: link
    force: true
  loop: [auditd.service, audit-rules.service]
  when: not audit_owns_kernel | bool

- name: Install auditd
  host_packages:
    name: auditd
  register: __audit_packages
