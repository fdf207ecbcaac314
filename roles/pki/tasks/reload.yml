- name: Install the renewal programs
  ansible.builtin.import_tasks: install.yml

- name: Reload the host's services
  ansible.builtin.include_role:
    name: "{{ __pki_role.role }}"
    tasks_from: "{{ __pki_role.tasks_from | default('main') }}"
  loop: "{{ pki_roles }}"
  loop_control:
    loop_var: __pki_role
