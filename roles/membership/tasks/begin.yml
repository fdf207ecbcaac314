# The marker tells a resumed run which nodes are leaving, and blocks playbooks until the change is complete.
- name: Write the change marker
  ansible.builtin.copy:
    content: "{{ membership_change.note | combine(__membership_since | default({})) | to_nice_json }}\n"
    dest: "{{ __membership_marker_file }}"
    owner: root
    group: root
    mode: "0644"
