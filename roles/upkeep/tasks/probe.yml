# Delegated, so that a serial play also gets a fresh report from every host that is still in the run.
- name: Probe the nodes, edges, name servers and witness
  upkeep_probe:
    nodes: "{{ item | extract(hostvars, 'upkeep_nodes') | default([]) }}"
    zone: "{{ item | extract(hostvars, 'upkeep_zone') | default('') | string }}"
    urls: "{{ item | extract(hostvars, 'upkeep_urls') | default([]) }}"
    domain: "{{ upkeep_domain }}"
    name_servers: "{{ item | extract(hostvars, 'upkeep_name_servers') | default(upkeep_name_servers) }}"
  loop: "{{ ansible_play_hosts }}"
  delegate_to: "{{ item }}"
  register: __upkeep_probes
  run_once: true
