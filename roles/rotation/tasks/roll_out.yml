- name: Apply the secrets to the host
  ansible.builtin.include_role:
    name: "{{ __rotation_role }}"
  loop: "{{ rotation_roles }}"
  loop_control:
    loop_var: __rotation_role
