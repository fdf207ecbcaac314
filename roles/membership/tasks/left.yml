- name: Record the departed nodes in the change marker
  ansible.builtin.import_tasks: begin.yml
  vars:
    __membership_since:
      left: "{{ membership_change.leaving }}"
