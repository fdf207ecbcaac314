---
# Tests role redis_node with three nodes on one host, because the role restarts a node only while the others form a
# quorum.
provisioner:
  name: ansible
  inventory:
    group_vars:
      all:
        pki_certificates: [{name: registry, owner: 0}, {name: redis_node, owner: 10002}]
        docker_engine_builds_images: true
        docker_engine_compose_files: [redis_node.yaml]
        redis_node_image: "{{ images_locked.redis_node | default('') }}"
        redis_node_bind_address: "{{ ansible_host }}"
        redis_node_nodes:
          - {name: db_g1, host: instance, address: "{{ ansible_host }}", port: 6379}
          - {name: db_g2, host: instance, address: "{{ ansible_host }}", port: 6380}
          - {name: db_g3, host: instance, address: "{{ ansible_host }}", port: 6381}
        redis_node_peers: []
        redis_node_service_password: service-password-for-molecule-only
        redis_node_operator_password: operator-password-for-molecule-only
        redis_node_replica_password: replica-password-for-molecule-only
