# Sets reached_from_zones: the new connections that the other zones can open to this host's services.
- name: Connect from the other zones
  network_connect:
    targets: >-
      {{ [lookup('topology', 'address', name=inventory_hostname, sources=[item])] | product(shared_ports)
      | map('list') }}
  vars:
    shared_ports: >-
      {{ (service_openings + firewall_builtin_openings)
      | selectattr('name', 'in', ['edge', 'redis_node', 'witness', 'registry', 'backup'])
         | map(attribute='ports') | flatten }}
  delegate_to: "{{ item }}"
  loop: "{{ answering_zones }}"
  register: connections
  ignore_unreachable: true  # a zone that is lost meanwhile reaches nothing, which stops the rollout

- name: Note the connections that got through
  ansible.builtin.set_fact:
    reached_from_zones: "{{ connections.results | passed_connections }}"
