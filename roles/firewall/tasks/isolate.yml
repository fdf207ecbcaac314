# Isolates the host at once, including established connections. Only SSH from the admin networks stays open. The
# isolation survives a reboot, unless it has a time limit.
- name: Read the SSH port, which must stay open even if firewall_ssh_port is wrong
  ansible.builtin.import_tasks: ssh_port.yml

- name: Validate and write the isolation rules
  ansible.builtin.template:
    src: isolation.nft.j2
    dest: "{{ __firewall_isolation_file }}"
    owner: root
    group: root
    mode: "0600"
    validate: nft --check --file %s

- name: Note the time of the isolation for drills
  ansible.builtin.set_fact:
    firewall_isolated_at: "{{ now(utc=true).isoformat(timespec='milliseconds') }}Z"

- name: Isolate the host
  ansible.builtin.command: nft --file {{ __firewall_isolation_file }}
  changed_when: true
  when: not ansible_check_mode

- name: Verify that the host is isolated
  ansible.builtin.command: nft list table inet holdfast_isolation
  changed_when: false
  when: not ansible_check_mode
