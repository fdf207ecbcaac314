- name: Assert that somebody may administer the host
  ansible.builtin.assert:
    that: firewall_admin_networks | length > 0
    fail_msg: firewall_admin_networks is empty, which would close SSH for everybody. Name the networks of the control machine and of on-call.
    quiet: true

- name: Assert that networks are networks
  ansible.builtin.assert:
    that: __firewall_wrong_networks | length == 0
    fail_msg: >-
      {{ __firewall_wrong_networks | map('regex_replace', '^|$', "'") | join(', ') }} in firewall_admin_networks or firewall_openings
      is no network. Write 192.0.2.0/24, 192.0.2.7, 2001:db8::/32, any or containers.
    quiet: true

- name: Assert that openings have ports and somebody they are for
  ansible.builtin.assert:
    that: __firewall_wrong_openings | length == 0
    fail_msg: >-
      firewall_openings: {{ __firewall_wrong_openings | join(', ') }} has no ports from 1 to 65535, or is open from nowhere.
      Write whole numbers in ports and networks in from, or remove the opening.
    quiet: true

- name: Read the SSH port
  ansible.builtin.import_tasks: ssh_port.yml

- name: Assert that the rules keep the SSH port open
  ansible.builtin.assert:
    that: firewall_ssh_port | int == __firewall_reached_port
    fail_msg: >-
      Ansible reaches the SSH server of {{ inventory_hostname }} on the host's port {{ __firewall_reached_port }}
      (ansible_port is {{ ansible_port | default('not set', true) }}), but firewall_ssh_port is {{ firewall_ssh_port }}, so the firewall would lock it out.
      Set firewall_ssh_port: {{ __firewall_reached_port }} for this host. Behind port forwarding, that is the port on which sshd listens.
    quiet: true
