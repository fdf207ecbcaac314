# One Compose project per host, at a fixed place, so that `cd /opt/holdfast && docker compose ps` shows everything.
# Each role writes its own Compose file. Until it does, an empty placeholder keeps the project valid.
- name: Create the Compose project directory
  ansible.builtin.file:
    path: /opt/holdfast
    state: directory
    owner: root
    group: root
    mode: "0755"
  when: docker_engine_compose_files | length > 0

- name: Write the list of Compose files
  ansible.builtin.template:
    src: compose.env.j2
    dest: /opt/holdfast/.env
    owner: root
    group: root
    mode: "0644"
  when: docker_engine_compose_files | length > 0

- name: Create placeholder Compose files
  ansible.builtin.copy:
    content: "services: {}\n"
    dest: "/opt/holdfast/{{ item }}"
    owner: root
    group: root
    mode: "0644"
    force: false
  loop: "{{ docker_engine_compose_files }}"
