---
# Tests role docker_engine, with a private registry on the same host.
provisioner:
  name: ansible
  inventory:
    group_vars:
      all:
        pki_certificates: [{name: registry, owner: 0}]
        docker_engine_compose_files: [first.yaml, second.yaml]
        docker_engine_address_pools: [{base: 10.201.0.0/16, size: 24}]
