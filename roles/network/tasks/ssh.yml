# Probes SSH from the control machine by Ansible's own route, including jump hosts. Result: network_ssh_probe.answering.
- name: Check which hosts accept SSH
  region_reach:
    hosts: "{{ dict(__region_ssh_hosts | zip(__region_ssh_routes)) }}"
    seconds: "{{ __region_ssh_seconds }}"
    seconds_through_others: "{{ [__region_ssh_seconds, 8] | max }}"
  delegate_to: localhost
  become: false
  register: network_ssh_probe

- name: Record the hosts that are down, so that the run does not wait for them at its end
  ansible.builtin.set_stats:
    data: {holdfast_evidence: {down: "{{ __region_ssh_hosts | difference(network_ssh_probe.answering) }}"}}
  when: __region_ssh_hosts is not subset(network_ssh_probe.answering)
