- name: Read the deployed rules, listeners and recent clients
  firewall_usage:
  register: __firewall_used

- name: Check whom the new rules would lock out
  review_change:
    risks: >-
      {{ __firewall_used.usage | firewall_risks(lookup('rendered', 'rules.nft.j2'),
      firewall_service_ports) }}
