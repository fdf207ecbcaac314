# Work on the host has begun, until `done`: so a run that goes on knows what it finds there.
- name: Create the maintenance marker's directory
  ansible.builtin.file:
    path: "{{ __upkeep_mark | dirname }}"
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Write the maintenance marker
  ansible.builtin.copy:
    content: "{{ upkeep_work }}\n"
    dest: "{{ __upkeep_mark }}"
    owner: root
    group: root
    mode: "0644"
