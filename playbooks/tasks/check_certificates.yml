- name: Check the certificate settings
  assert_all:
    checks:
      - that: certificate_distributors | difference(pki_hosts) | length == 0
        fail_msg: >-
          certificate_distributors has {{ certificate_distributors | difference(pki_hosts) | join(', ') }}.
          List hosts of zones or operations.

      - that: certificates_hidden | length == 0
        fail_msg: >-
          {{ inventory_hostname }} would get no certificate for {{ certificates_hidden | join(', ') }}. If a host is in
          both zones and operations, and the inventory sets pki_certificates for both groups, one list overrides the
          other. Remove pki_certificates, pki_roles, pki_endpoints and firewall_openings from both groups: their
          defaults cover such a host.

      - that:
          - public_domain != '' and acme_host in certificate_distributors
          - hostvars[acme_host].dns_failover_provider | default('gdnsd') == 'gdnsd'
          - hostvars[acme_host].dns_failover_name_servers[0].address == hostvars[acme_host].dns_failover_public_address
        fail_msg: >-
          acme_directory_url needs public_domain and Holdfast's own name servers (dns_failover_provider gdnsd).
          The first host of name_servers must be first in dns_failover_name_servers, and be in certificate_distributors.
          Otherwise clear acme_directory_url, and use edge_certificate_file.
        when: acme_names | length > 0
  vars:
    certificates_hidden: >-
      {{ ((['redis_node', 'app', 'edge'] if 'zones' in group_names else [])
      + (['registry'] if 'operations' in group_names else []))
         | difference(pki_certificates | map(attribute='name')) }}

- name: Run preflight checks for acme
  ansible.builtin.include_role:
    name: acme
    tasks_from: preflight
  when: acme_names | length > 0
