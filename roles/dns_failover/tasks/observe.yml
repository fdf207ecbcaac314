# Queries from the control machine, so that a host that is down yields a result too.
# Sets dns_failover_observed: {server, answers (bool), region, epoch (-1: unknown), cp, ap, problem}.
- name: Query this name server from the control machine
  dns_failover_ask:
    domain: "{{ dns_failover_domain }}"
    servers: ["{{ __dns_failover_public_server }}"]
  register: __dns_failover_asked
  delegate_to: localhost
  become: false

- name: Record its answer
  ansible.builtin.set_fact:
    dns_failover_observed: "{{ __dns_failover_asked.answers | first }}"
