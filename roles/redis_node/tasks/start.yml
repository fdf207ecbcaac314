- name: Check quorum before restarting the node
  ansible.builtin.import_tasks: majority.yml
  # Quorum is at risk only if the node is a primary and Compose will change its container.
  when: redis_node_roles[node.name] == 'primary' and node.name in __redis_node_plan.actions | to_json

- name: Start the node and wait until it is healthy
  community.docker.docker_compose_v2:
    project_src: /opt/holdfast
    check_files_existing: false
    services: ["{{ node.name }}"]
    pull: never
    remove_orphans: false
    wait: true
    wait_timeout: "{{ redis_node_start_timeout_seconds | int }}"
