# Verifies this name server's answers by querying it locally.
- name: Query this name server
  dns_failover_ask:
    domain: "{{ dns_failover_domain }}"
    servers: ["{{ __dns_failover_own_server }}"]
  register: __dns_failover_asked

- name: Check that it returns the edges of its active region
  ansible.builtin.assert:
    that:
      - __dns_failover_answer.answers
      - __dns_failover_answer.region in dns_failover_regions
      - __dns_failover_answer.cp | length > 0
      - __dns_failover_answer.ap | length > 0
      - >-
        __dns_failover_moved.kept | default(false)
        or (__dns_failover_answer.cp + __dns_failover_answer.ap) | difference(__dns_failover_expected) | length == 0
    fail_msg: >-
      {{ inventory_hostname }} answers incorrectly for {{ dns_failover_domain }}:
      {{ __dns_failover_answer.problem or 'region ' ~ __dns_failover_answer.region ~ ', addresses '
      ~ ((__dns_failover_answer.cp + __dns_failover_answer.ap) | unique | join(', ') or 'none') }}.
      {{ __dns_failover_hint.wrong }}, and check that dns_failover_regions lists the region that this server holds.
    quiet: true
  vars:
    __dns_failover_answer: "{{ __dns_failover_asked.answers | first }}"
    __dns_failover_of_region: >-
      {{ __dns_failover_edges if dns_failover_follows_health | bool or __dns_failover_served.switchover | default(false)
         else dns_failover_regions[__dns_failover_answer.region] | default([]) }}
    __dns_failover_expected: >-
      {{ (__dns_failover_of_region | map(attribute='address') | list)
      + (__dns_failover_of_region | map(attribute='address6', default='') | list) }}
