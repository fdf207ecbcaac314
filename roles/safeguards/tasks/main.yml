- name: Check the zone before the change
  zone_checks:
    zone: "{{ safeguards_zone }}"
    server_name: "{{ inventory_hostname }}"
  register: safeguards_checks
