- name: Check the networks and openings
  assert_all:
    checks:
      - that: firewall_admin_networks | length > 0
        fail_msg: >-
          firewall_admin_networks is empty, which would block all SSH access. List the networks of the control machine
          and the on-call staff.

      - that: __firewall_wrong_networks | length == 0
        fail_msg: >-
          {{ __firewall_wrong_networks | map('regex_replace', '^|$', "'") | join(', ') }} in firewall_admin_networks,
          served_networks, firewall_openings or firewall_extra_openings is not a valid network.
          Use a form such as 192.0.2.0/24, 192.0.2.7, 2001:db8::/32, any or containers.

      - that: __firewall_wrong_openings | length == 0
        fail_msg: >-
          firewall_extra_openings or firewall_openings: {{ __firewall_wrong_openings | join(', ') }} has missing or
          invalid ports, or no source. Set `ports` to integers from 1 to 65535 and `from` to networks, or remove the
          opening.

- name: Read the SSH port
  ansible.builtin.import_tasks: ssh_port.yml

- name: Assert that the rules keep the SSH port open
  ansible.builtin.assert:
    that: firewall_ssh_port | int == __firewall_reached_port
    fail_msg: >-
      Ansible reaches the SSH server of {{ inventory_hostname }} on the host's port {{ __firewall_reached_port }}
      (ansible_port is {{ ansible_port | default('not set', true) }}), but firewall_ssh_port is {{ firewall_ssh_port }},
      so the firewall would lock it out. Set firewall_ssh_port: {{ __firewall_reached_port }} for this host.
      Behind port forwarding, that is the port on which sshd listens.
    quiet: true
