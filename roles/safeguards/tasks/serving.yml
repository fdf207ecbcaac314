# Ends a deployment. Needs role inspection's output.
- name: Wait for the zone to serve
  zone_checks:
    zone: "{{ safeguards_zone }}"
    server_name: "{{ inventory_hostname }}"
    serving: true
    seconds: "{{ safeguards_wait_seconds | int }}"
  register: __safeguards_final

- name: Inspect the host again if anything was wrong
  ansible.builtin.include_role:
    name: inspection
    rolespec_validate: false
  when: inspection_found.differences | default([]) | length > 0 or __safeguards_final.failing | length > 0

- name: Check that the host is repaired, and that its zone serves
  assert_all:
    checks:
      - that: __safeguards_problems | length == 0
        fail_msg: >-
          {{ inventory_hostname }} is deployed, but not in order. {{ __safeguards_problems | join(' ') }}
          See: holdfast-deploy health -i {{ inventory_dir | quote }}

      - that: __safeguards_unserved | length == 0
        when: safeguards_zone | length > 0 and __safeguards_sees_all_zones and __safeguards_problems | length == 0
        fail_msg: >-
          No zone serves {{ __safeguards_unserved | join(' or ') }}.
          See: holdfast-deploy health -i {{ inventory_dir | quote }}
  vars:
    __safeguards_problems: >-
      {{ __safeguards_final | host_problems(inspection_found.differences | default([]), safeguards_zone | length > 0) }}
    __safeguards_sees_all_zones: "{{ safeguards_zone_hosts is subset(ansible_play_hosts) }}"
    __safeguards_unserved: >-
      {{ ansible_play_hosts | map('extract', hostvars, '__safeguards_final') | list | unserved_modes }}
