# Probes SSH from the control machine by Ansible's own route, including jump hosts. Result: network_ssh_probe.answering.
- name: Check which hosts accept SSH
  network_reach:
    hosts: "{{ dict(network_ssh_hosts | zip(__network_ssh_routes)) }}"
    seconds: "{{ network_ssh_timeout_seconds | int }}"
    seconds_through_others: "{{ [network_ssh_timeout_seconds | int, 8] | max }}"
  delegate_to: localhost
  become: false
  register: network_ssh_probe

- name: Record the hosts that are down, so that the run does not wait for them at its end
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        down: "{{ network_ssh_hosts | difference(network_ssh_probe.answering) }}"
  when: network_ssh_hosts is not subset(network_ssh_probe.answering)
