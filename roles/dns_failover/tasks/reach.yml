# The play continues on the name servers that accept SSH. One that is down is harmless; one that answers queries but
# cannot be updated is not.
- name: Query the name server
  ansible.builtin.import_tasks: observe.yml

# Hosts that have dropped out of the run are not in this play, but their name servers may still answer queries.
- name: Query the name servers of dropped hosts
  dns_failover_ask:
    domain: "{{ dns_failover_domain }}"
    servers: >-
      {{ dns_failover_name_servers | map(attribute='address')
      | difference(__dns_failover_observations | map(attribute='server')) }}
  register: __dns_failover_dropped
  delegate_to: localhost
  become: false
  run_once: true
  when: ansible_play_hosts != ansible_play_hosts_all and dns_failover_provider == 'gdnsd'

- name: Check SSH connectivity
  ansible.builtin.import_role:
    name: network
    tasks_from: ssh
    rolespec_validate: false
  run_once: true

- name: Check that every live name server can be updated
  ansible.builtin.assert:
    that: __dns_failover_stuck | length == 0
    fail_msg: >-
      Name server {{ __dns_failover_stuck | unique | join(', ') }} still answers queries but cannot be updated, because
      {{ __dns_failover_unreached | join(', ') }} lacks SSH, Docker or disk space. It would keep sending clients to the
      old region. Fix that host or stop its name server (systemctl stop gdnsd), then run the same command again.
    quiet: true
  vars:
    __dns_failover_updated: >-
      {{ network_ssh_probe.answering | map('extract', hostvars, ['dns_failover_observed', 'server']) }}
    __dns_failover_stuck: >-
      {{ (__dns_failover_observations + __dns_failover_dropped.answers | default([]))
         | dns_stuck_servers(__dns_failover_updated) }}

- name: Warn that unreachable name servers could not be queried
  ansible.builtin.debug:
    msg: >-
      WARNING: no name server answers queries from the control machine, so it cannot verify that
      {{ __dns_failover_unreached | join(', ') }} is down. If only its SSH fails, it will keep sending clients to the
      old region. Query it with dig from a client's network.
  run_once: true
  when: __dns_failover_unreached | length > 0 and not __dns_failover_any_answers

- name: Skip unreachable name servers
  ansible.builtin.meta: end_host
  when: inventory_hostname not in network_ssh_probe.answering

- name: Query the name server on its host, if the control machine got no answer
  ansible.builtin.import_tasks: observe_there.yml
  when: not dns_failover_observed.answers

# Safe, because dns-failover-gate keeps the server from starting with the old region.
- name: Skip a name server that is not running, unless it is the last
  when: not dns_failover_observed.answers and __dns_failover_any_answers
  block:
    - name: Warn that it is skipped
      ansible.builtin.debug:
        msg: >-
          WARNING: skipping this name server, which answers no queries. Afterwards, run: holdfast-deploy names
          -i INVENTORY

    - name: Skip it
      ansible.builtin.meta: end_host
