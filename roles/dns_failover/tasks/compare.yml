- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Read what is deployed
  dns_failover_deployed:
    domain: "{{ dns_failover_domain }}"
  register: __dns_failover_deployed

- name: Check that the domain and the edges' ports stay
  review_change:
    risks: >-
      {{ __dns_failover_deployed.domains | name_server_risks(__dns_failover_deployed.ports, dns_failover_domain,
         {'cp': dns_failover_cp_port | int, 'ap': dns_failover_ap_port | int}) }}

- name: Note whether a deployed server would change
  ansible.builtin.set_fact:
    dns_failover_outdated: >-
      {{ dns_failover_provider == 'gdnsd' and __dns_failover_deployed.domains | length > 0
         and __dns_failover_deployed.files != q('rendered', 'config.j2', 'zone.j2', 'watch.json.j2') | map('trim') }}
