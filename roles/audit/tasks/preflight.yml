- name: Check whether the host is a container
  ansible.builtin.command: systemd-detect-virt --container
  register: __audit_container
  changed_when: false
  failed_when: __audit_container.rc not in [0, 1]
  check_mode: false

- name: Assert that the host can load audit rules
  ansible.builtin.assert:
    that: not audit_owns_kernel | bool or __audit_container.stdout == 'none'
    fail_msg: >-
      audit_owns_kernel is true, but {{ inventory_hostname }} is a container ({{ __audit_container.stdout }}) and cannot
      load audit rules. Set audit_owns_kernel to false for this host.
    quiet: true
