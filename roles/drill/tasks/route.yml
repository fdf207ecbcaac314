# Checks that the control machine can reach the edges. Sets __drill_no_route on localhost, so that client.yml can read
# it from any play. A refused connection, as from a stopped edge, also proves that there is a route.
- name: Connect to the edges
  network_connect:
    targets: >-
      {{ drill_edge_addresses | product([drill_edge_port | int])
      + ([] if drill_resolvers or drill_route_required == 'edges' else [__drill_url]) }}
    first: true
  vars:
    __drill_url: ["{{ drill_urls.cp | urlsplit('hostname') }}", "{{ drill_urls.cp | urlsplit('port') or 443 }}"]
  register: __drill_route
  delegate_to: localhost
  become: false
  run_once: true

- name: Record whether an edge answered
  ansible.builtin.set_fact:
    __drill_no_route: "{{ __drill_route.answers | length == 0 }}"
  delegate_to: localhost
  delegate_facts: true
  run_once: true

- name: Check that the runbook can do without a client
  ansible.builtin.assert:
    that: not (__drill_cut_off and (drill_route_required != 'none' or __drill_measures | default(false)))
    fail_msg: "This run needs to act as a client, but {{ __drill_route_problem }} Nothing was changed."
    quiet: true
  run_once: true

- name: Warn that the client test will be skipped
  ansible.builtin.debug:
    msg: "WARNING: the run continues, but cannot verify the result as a client: {{ __drill_route_problem }}"
  run_once: true
  when: __drill_cut_off
