---
# Tests role edge on one host. The tests start a fake backend in place of the app instances.
provisioner:
  name: ansible
  inventory:
    group_vars:
      all:
        pki_certificates: [{name: registry, owner: 0}, {name: edge, owner: 10003}]
        docker_engine_builds_images: true
        docker_engine_compose_files: [edge.yaml]
        edge_image: "{{ images_locked.edge | default('') }}"
        edge_zone: a
        edge_bind_address: "{{ ansible_host }}"
