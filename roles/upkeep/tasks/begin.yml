# Marks the host as under maintenance until done.yml, so that a resumed run recognizes it.
- name: Create the maintenance marker's directory
  ansible.builtin.file:
    path: "{{ __upkeep_marker | dirname }}"
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Write the maintenance marker
  ansible.builtin.copy:
    content: "{{ upkeep_work }}\n"
    dest: "{{ __upkeep_marker }}"
    owner: root
    group: root
    mode: "0644"
