- name: Assert that the CP and AP ports differ
  ansible.builtin.assert:
    that: edge_cp_port | int != edge_ap_port | int
    fail_msg: "edge_cp_port and edge_ap_port are both {{ edge_cp_port }}. Give each mode its own port."
    quiet: true

- name: Assert that only specific networks may send the PROXY header
  ansible.builtin.assert:
    that: __edge_wrong_networks | length == 0
    fail_msg: >-
      load_balancer_networks (edge_proxy_networks) contains {{ __edge_wrong_networks | join(', ') }}.
      List only the addresses or networks from which the load balancer connects, such as 192.0.2.0/28: whoever connects
      from there can claim any client address.
    quiet: true
  vars:
    __edge_wrong_networks: >-
      {{ edge_proxy_networks | reject('match', '[0-9A-Fa-f]*[.:][0-9A-Fa-f.:]*(/[1-9][0-9]*)?$') | list }}

- name: Assert that the extra addresses are IPv4 addresses
  ansible.builtin.assert:
    that: __edge_wrong_addresses | length == 0
    fail_msg: >-
      load_balancer_addresses (edge_extra_addresses) contains {{ __edge_wrong_addresses | join(', ') }}.
      List the load balancer's own IPv4 addresses, without a port or prefix length, such as 203.0.113.10.
    quiet: true
  vars:
    __edge_wrong_addresses: >-
      {{ edge_extra_addresses | reject('match', '(?!0)((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])([.](?!$)|$)){4}$')
      | list }}

- name: List listeners on the edge's ports
  ansible.builtin.command: "ss -Hltnp sport = :{{ item }}"
  loop: ["{{ edge_cp_port | int }}", "{{ edge_ap_port | int }}"]
  register: __edge_listeners
  changed_when: false
  check_mode: false

- name: Assert that the edge's ports are available
  ansible.builtin.assert:
    that: item.stdout == '' or item.stdout is search('"(dockerd|docker-proxy)"')
    fail_msg: >-
      Port {{ item.item }} of {{ inventory_hostname }} is in use: {{ item.stdout }}.
      Stop that process or choose another port.
    quiet: true
  loop: "{{ __edge_listeners.results }}"
  loop_control:
    label: "{{ item.item }}"

- name: Assert that no key or trust file is set without a certificate
  ansible.builtin.assert:
    that: edge_certificate_file != '' or (edge_key_file == '' and edge_trust_file == '')
    fail_msg: edge_key_file or edge_trust_file is set without edge_certificate_file. Set all three or none.
    quiet: true

- name: Assert that clients' certificates come from one source
  ansible.builtin.assert:
    that: edge_acme_names | length == 0
    fail_msg: Both edge_certificate_file and acme_directory_url are set. Clear one of them.
    quiet: true
  when: edge_certificate_file != ''

- name: Validate the custom certificate
  ansible.builtin.include_tasks: preflight_certificate.yml
  when: edge_certificate_file != ''
