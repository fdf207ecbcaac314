# Queries all name servers from this host. Sets dns_failover_agreed to the {region, epoch} that they agree on.
- name: Check whether a drill has isolated this server
  ansible.builtin.stat:
    path: /etc/holdfast/firewall/isolation.nft
  register: __dns_failover_isolation

- name: Share the result with the other servers
  ansible.builtin.set_fact:
    __dns_failover_isolated: "{{ [dns_failover_public_address] if __dns_failover_isolation.stat.exists else [] }}"

# The failback ends the partition only after this check. Until then, an isolated server can query only itself.
- name: Query the name servers
  dns_failover_ask:
    domain: "{{ dns_failover_domain }}"
    servers: >-
      {{ [__dns_failover_own_server] if __dns_failover_isolated
      else __dns_failover_asked_servers | reject('in', __dns_failover_cut_off) }}
  vars:
    __dns_failover_cut_off: >-
      {{ ansible_play_hosts | map('extract', hostvars, '__dns_failover_isolated') | flatten
      | dns_failover_routed(dns_failover_routes) }}
  register: __dns_failover_asked

- name: Check that every name server answers
  ansible.builtin.assert:
    that:
      - __dns_failover_asked.answers | length > 0
      - __dns_failover_asked.answers | rejectattr('answers') | length == 0
      - __dns_failover_asked.answers | selectattr('cp', 'equalto', []) | length == 0
      - __dns_failover_asked.answers | selectattr('ap', 'equalto', []) | length == 0
    fail_msg: >-
      Not every name server answers for {{ dns_failover_domain }}: {{ __dns_failover_asked.answers
      | rejectattr('answers') | map(attribute='server') | join(', ') | default('one returns no address', true) }}.
      {{ __dns_failover_hint.missing }}, or remove it from dns_failover_asked_servers.
    quiet: true

- name: Check that they agree
  ansible.builtin.assert:
    that: __dns_failover_seen | length == 1
    fail_msg: >-
      The name servers disagree: {% for a in __dns_failover_asked.answers %}{{ a.server }} says {{ a.region }}, epoch
      {{ a.epoch }}; {% endfor %} {{ __dns_failover_hint.differs }}
    quiet: true
  vars:
    __dns_failover_seen: >-
      {{ __dns_failover_asked.answers | map(attribute='region')
      | zip(__dns_failover_asked.answers | map(attribute='epoch')) | unique | list }}

- name: Record the region and epoch
  ansible.builtin.set_fact:
    dns_failover_agreed:
      region: "{{ __dns_failover_asked.answers[0].region }}"
      epoch: "{{ __dns_failover_asked.answers[0].epoch }}"
