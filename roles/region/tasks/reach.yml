# Probes all hosts in parallel, so that dead ones do not delay a failover. The play continues on the hosts that answer.
- name: Check SSH connectivity
  ansible.builtin.import_role:
    name: network
    tasks_from: ssh
    rolespec_validate: false
  run_once: true

- name: Require accept_unfenced for unreachable hosts
  ansible.builtin.assert:
    that: __region_unreached | length == 0 or region_accept_unreached | bool
    fail_msg: >-
      {{ __region_unreached | join(', ') }} cannot be reached and fenced, and may still be serving clients
      (split brain). Nothing was changed. Make sure it is powered off or disconnected, then run again with
      -e accept_unfenced={{ region | default('<their region>') }} and note in the reason who checked.
    quiet: true

- name: Skip unreachable hosts
  ansible.builtin.meta: end_host
  when: inventory_hostname in __region_unreached
