# Until point.yml next runs, gdnsd answers with whichever region has healthy edges, so that a switchover needs no
# control machine to move DNS.
- name: Let DNS follow the healthy region
  dns_failover_serve:
    domain: "{{ dns_failover_domain }}"
    config: "{{ lookup('rendered', 'config.j2') }}"
    zone: "{{ lookup('rendered', 'zone.j2') }}"
    region: "{{ dns_failover_initial_region }}"
    epoch: "{{ dns_failover_initial_epoch | int }}"
    moves: false
    switchover: true
  when: dns_failover_provider == 'gdnsd'
