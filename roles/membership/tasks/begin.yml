# By it a later run finds the nodes that leave, and playbooks know that they must wait.
- name: Write the change marker
  ansible.builtin.copy:
    content: "{{ __membership_plan.note | combine(__membership_since | default({})) | to_nice_json }}\n"
    dest: "{{ __membership_note_file }}"
    owner: root
    group: root
    mode: "0644"
