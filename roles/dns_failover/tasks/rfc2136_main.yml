- name: Install the dependencies
  ansible.builtin.import_tasks: rfc2136_install.yml

# Keeps the primary's current region; the initial region applies only if it has none. A rejected TSIG key fails here.
- name: Update the DNS records on the primary
  dns_failover_update:
    server: "{{ dns_failover_update_server }}"
    zone: "{{ dns_failover_update_zone }}"
    domain: "{{ dns_failover_domain }}"
    key_name: "{{ dns_failover_update_key_name }}"
    key_algorithm: "{{ dns_failover_update_key_algorithm }}"
    key_secret: "{{ dns_failover_update_key_secret }}"
    ttl_seconds: "{{ dns_failover_ttl_seconds | int }}"
    addresses: "{{ __dns_failover_answered }}"
    others: "{{ dns_failover_asked_servers | difference([dns_failover_update_server]) }}"
    region: "{{ dns_failover_initial_region }}"
    epoch: "{{ dns_failover_initial_epoch | int }}"
    moves: false
    known_region: "{{ __dns_failover_highest.region }}"
    known_epoch: "{{ __dns_failover_highest.epoch }}"
  when: not (ansible_check_mode and __dns_failover_packages is changed)

- name: Verify the primary's answers
  ansible.builtin.include_tasks: answers.yml
  when: not ansible_check_mode
