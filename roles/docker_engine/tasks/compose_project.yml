# One Compose project per host, at a fixed place, so that `cd /opt/holdfast && docker compose ps` shows everything.
# Each role writes its own Compose file. Until it does, an empty placeholder keeps the project valid.
- name: Create the Compose project
  host_files:
    owner: root
    group: root
    files:
      - directory: /opt/holdfast
        mode: "0755"
      - dest: /opt/holdfast/.env
        template: compose.env.j2
        mode: "0644"
      - dest: "/opt/holdfast/{{ item }}"
        content: "services: {}\n"
        mode: "0644"
        force: false
        loop: "{{ docker_engine_compose_files }}"
  when: docker_engine_compose_files | length > 0
