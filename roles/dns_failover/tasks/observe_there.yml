# Like observe.yml, but queries on the server itself. For control machines that cannot reach port 53, such as behind a
# jump host.
- name: Query this name server locally
  dns_failover_ask:
    domain: "{{ dns_failover_domain }}"
    servers: ["{{ __dns_failover_own_server }}"]
  register: __dns_failover_asked

- name: Record its answer
  ansible.builtin.set_fact:
    dns_failover_observed: "{{ __dns_failover_asked.answers | first }}"
