- name: Check the edge's settings
  assert_all:
    checks:
      - that: edge_cp_port | int != edge_ap_port | int
        fail_msg: "edge_cp_port and edge_ap_port are both {{ edge_cp_port }}. Give each mode its own port."

      - that: __edge_wrong_networks | length == 0
        fail_msg: >-
          load_balancer_networks (edge_proxy_networks) contains {{ __edge_wrong_networks | join(', ') }}. List only the
          addresses or networks from which the load balancer connects, such as 192.0.2.0/28: whoever connects from there
          can claim any client address.

      - that: __edge_wrong_addresses | length == 0
        fail_msg: >-
          load_balancer_addresses (edge_extra_addresses) contains {{ __edge_wrong_addresses | join(', ') }}.
          List the load balancer's own IPv4 addresses, without a port or prefix length, such as 203.0.113.10.

      - that: edge_certificate_file != '' or (edge_key_file == '' and edge_trust_file == '')
        fail_msg: edge_key_file or edge_trust_file is set without edge_certificate_file. Set all three or none.

      - that: edge_acme_names | length == 0
        fail_msg: Both edge_certificate_file and acme_directory_url are set. Clear one of them.
        when: edge_certificate_file != ''
  vars:
    __edge_wrong_networks: >-
      {{ edge_proxy_networks | reject('match', '[0-9A-Fa-f]*[.:][0-9A-Fa-f.:]*(/[1-9][0-9]*)?$') | list }}
    __edge_wrong_addresses: >-
      {{ edge_extra_addresses | reject('match', '(?!0)((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])([.](?!$)|$)){4}$')
      | list }}

- name: Check that the edge's ports are available
  free_ports:
    ports: ["{{ edge_cp_port | int }}", "{{ edge_ap_port | int }}"]
    programs: [dockerd, docker-proxy]
    fix: Stop that process, or set edge_cp_port or edge_ap_port.

- name: Validate the custom certificate
  ansible.builtin.include_tasks: preflight_certificate.yml
  when: edge_certificate_file != ''
