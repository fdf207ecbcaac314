- name: Point the DNS records at the region
  dns_failover_serve:
    domain: "{{ dns_failover_domain }}"
    config: "{{ lookup('rendered', 'config.j2') }}"
    zone: "{{ lookup('rendered', 'zone.j2') }}"
    region: "{{ dns_failover_region }}"
    epoch: "{{ dns_failover_epoch | int }}"
    moves: true
  register: __dns_failover_moved
