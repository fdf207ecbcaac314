- name: Connect to the public addresses from the control machine
  network_connect:
    targets: "{{ __network_probes }}"
  register: __network_public
  delegate_to: localhost
  become: false
  run_once: true

- name: Judge the answers
  ansible.builtin.set_fact:
    __network_verdict: "{{ __network_hosts | network_public_verdict(__network_public.answers) }}"
  run_once: true

- name: Assert that each public address leads to its host
  ansible.builtin.assert:
    that: __network_verdict.problems | length == 0
    fail_msg: >-
      {{ __network_verdict.problems | join(' ') }} Correct public_address in the inventory, or the address's NAT mapping
      or security group at your provider. If it is right, skip this check with -e network_checks_connections=false.
      Nothing was changed.
    quiet: true
  run_once: true

- name: Warn of public addresses that cannot be verified
  ansible.builtin.debug:
    msg: >-
      WARNING: cannot verify the public_address of {{ __network_verdict.unverified | join(', ') }}: SSH does not answer
      there from the control machine.
  run_once: true
  when: __network_verdict.unverified | length > 0
