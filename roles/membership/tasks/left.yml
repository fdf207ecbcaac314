- name: Write that the nodes that leave are needed no more
  ansible.builtin.import_tasks: begin.yml
  vars: {__membership_since: {left: "{{ __membership_plan.leaving }}"}}
