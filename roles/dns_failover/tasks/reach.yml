# The play continues on the name servers that accept SSH. One that is down is harmless; one that answers queries but cannot be updated is not.
- name: Query the name server
  ansible.builtin.import_tasks: observe.yml

- name: Check SSH connectivity
  ansible.builtin.import_role: {name: region, tasks_from: answers}
  run_once: true

- name: Check that every live name server can be updated
  ansible.builtin.assert:
    that: __dns_failover_stuck | length == 0
    fail_msg: >-
      Name server {{ __dns_failover_stuck | unique | join(', ') }} still answers queries but cannot be updated, because SSH to
      {{ __dns_failover_unreached | join(', ') }} fails. It would keep sending clients to the old region. Restore SSH access or stop that name server, then run
      the same command again.
    quiet: true
  vars:
    __dns_failover_updated: "{{ __region_answers.answering | map('extract', hostvars, ['__dns_failover_observed', 'server']) }}"
    __dns_failover_unreached: "{{ ansible_play_hosts_all | difference(__region_answers.answering) }}"
    __dns_failover_stuck: >-
      {{ __dns_failover_unreached | map('extract', hostvars, '__dns_failover_observed') | selectattr('answers') | map(attribute='server')
         | reject('in', __dns_failover_updated) | list }}

- name: Warn that unreachable name servers could not be queried
  ansible.builtin.debug:
    msg: >-
      WARNING: no name server answers queries from the control machine, so it cannot verify that {{ __dns_failover_unreached | join(', ') }} is down. If
      only its SSH fails, it will keep sending clients to the old region. Query it with dig from a client's network.
  vars:
    __dns_failover_unreached: "{{ ansible_play_hosts_all | difference(__region_answers.answering) }}"
  run_once: true
  when: __dns_failover_unreached | length > 0 and ansible_play_hosts | map('extract', hostvars, ['__dns_failover_observed', 'answers']) is not any

- name: Skip unreachable name servers
  ansible.builtin.meta: end_host
  when: inventory_hostname not in __region_answers.answering
