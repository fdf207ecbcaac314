# Probes SSH from the control machine by Ansible's own route, including jump hosts. Result: __region_answers.answering.
- name: Check which hosts accept SSH
  region_reach:
    hosts: "{{ dict(__region_ssh_hosts | zip(__region_ssh_routes)) }}"
    seconds: "{{ __region_ssh_seconds }}"
    seconds_through_others: "{{ [__region_ssh_seconds, 8] | max }}"
  delegate_to: localhost
  become: false
  register: __region_answers

- name: Record the hosts that are down, so that the run does not wait for them at its end
  ansible.builtin.set_stats:
    data: {holdfast_evidence: {down: "{{ __region_ssh_hosts | difference(__region_answers.answering) }}"}}
  when: __region_ssh_hosts is not subset(__region_answers.answering)
