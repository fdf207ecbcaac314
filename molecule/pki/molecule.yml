---
# Tests role pki: creates a CA, and certificates for two services.
provisioner:
  name: ansible
  inventory:
    group_vars:
      all:
        pki_certificates: [{name: app, owner: 10001}, {name: edge, owner: 10003}]
