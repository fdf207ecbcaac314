- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Check that the name servers agree
  ansible.builtin.include_tasks: known.yml

- name: Configure the DNS provider
  ansible.builtin.include_tasks: "{{ dns_failover_provider }}_main.yml"
