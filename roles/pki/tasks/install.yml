- name: Create the directories
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop: [/etc/holdfast/certificates, /usr/local/lib/holdfast]

- name: Install the metric file writer
  ansible.builtin.import_tasks: ../../_common/tasks/textfile.yml

- name: Install the programs
  ansible.builtin.copy:
    src: "holdfast-certificates-{{ item }}"
    dest: "/usr/local/lib/holdfast/holdfast-certificates-{{ item }}"
    owner: root
    group: root
    mode: "0755"
  loop: "{{ ['load', 'renew'] + (['serve'] if __pki_distributes else []) }}"
  register: __pki_programs

- name: Write the renewal settings
  ansible.builtin.copy:
    content: "{{ __pki_settings | to_nice_json }}\n"
    dest: /etc/holdfast/certificates/settings.json
    owner: root
    group: root
    mode: "0644"
