# Loads the prepared rules on trial. A timer on the host rolls them back unless confirm.yml follows.
- name: Save the current rules for rollback
  ansible.builtin.shell:
    cmd: |
      umask 077
      {
        echo 'table inet holdfast'
        echo 'delete table inet holdfast'
        nft list table inet holdfast 2>/dev/null || true
      } > /etc/holdfast/firewall/previous.nft
      nft --check --file /etc/holdfast/firewall/previous.nft
    executable: /bin/sh
  changed_when: true

- name: Start the rollback timer
  ansible.builtin.command:
    cmd: >-
      systemd-run --unit=holdfast-firewall-revert --on-active={{ firewall_revert_seconds | int }}s
      --timer-property=AccuracySec=1s nft --file /etc/holdfast/firewall/previous.nft
  changed_when: true

- name: Load the new rules
  ansible.builtin.command: nft --file /etc/holdfast/firewall/candidate.nft
  changed_when: true

- name: Open a new SSH connection
  ansible.builtin.include_role:
    name: network
    tasks_from: ssh
    rolespec_validate: false
  vars:
    network_ssh_hosts: ["{{ inventory_hostname }}"]
    network_ssh_timeout_seconds: 15

- name: Verify that a new connection from the control machine gets through
  ansible.builtin.assert:
    that: inventory_hostname in network_ssh_probe.answering
    fail_msg: >-
      The new rules block SSH to {{ inventory_hostname }} and will be rolled back within {{ firewall_revert_seconds }}
      seconds. Add the network of the control machine, or of its jump host, to firewall_admin_networks, wait for the
      rollback, and rerun this command.
    quiet: true
