- name: Start auditd
  host_units:
    name: auditd
    state: started
    enabled: true

- name: List the loaded rules
  ansible.builtin.command: auditctl -l
  register: __audit_loaded
  changed_when: false
  check_mode: false

- name: Reload the rules
  ansible.builtin.command: augenrules --load
  changed_when: true
  when: >-
    not ansible_check_mode and (__audit_rules is changed
    or __audit_loaded.stdout_lines | select('search', 'holdfast_') | length != __audit_rules_wanted | length)

- name: List the loaded rules again
  ansible.builtin.command: auditctl -l
  register: __audit_reloaded
  changed_when: false
  check_mode: false

- name: Verify that the kernel has every rule
  ansible.builtin.assert:
    that: __audit_reloaded.stdout_lines | select('search', 'holdfast_') | length == __audit_rules_wanted | length
    fail_msg: >-
      The kernel has {{ __audit_reloaded.stdout_lines | select('search', 'holdfast_') | length }} of
      {{ __audit_rules_wanted | length }} rules. Run `augenrules --load` on the host to see the rejected rule.
      If a file in /etc/audit/rules.d contains `-e 2`, rules only change after a reboot.
    quiet: true
  when: not ansible_check_mode
