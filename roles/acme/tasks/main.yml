- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: acme_orders_here | bool and not preflight_passed | default(false) | bool

- name: Set up the ACME client
  ansible.builtin.include_tasks: client.yml
  when: acme_orders_here | bool and (not ansible_check_mode or __acme_request_file is file)

# The timer stays installed, but does nothing without these directories.
- name: Remove an ACME client that is no longer configured
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: [/etc/holdfast/acme, /var/lib/holdfast-acme]
  when: not acme_orders_here | bool
