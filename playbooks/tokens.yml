# Deploys the inventory's client tokens, and nothing else, to both regions at once. Fails if a host does not confirm
# them.
#   holdfast-deploy tokens -i INVENTORY [--check]
- name: Check the tokens
  hosts: zones
  gather_facts: false
  become: true
  tags: always
  tasks:
    - name: Validate the tokens
      ansible.builtin.import_role:
        name: app
        tasks_from: tokens_preflight
        rolespec_validate: false
      any_errors_fatal: true

    - name: Skip the hosts that are down
      ansible.builtin.import_role:
        name: region
        tasks_from: skip_down
        rolespec_validate: false
      vars:
        region_probe_hosts: []

    - name: Check that the checkout is current
      ansible.builtin.import_role:
        name: evidence
        tasks_from: checkout
        rolespec_validate: false

- name: Lock the deployment
  ansible.builtin.import_playbook: _lock.yml

- name: Deploy the tokens
  hosts: zones
  gather_facts: false
  become: true
  tags: always
  vars:
    tokens_missed: "{{ ansible_play_hosts_all | difference(ansible_play_hosts) | sort }}"
    tokens_excluded: "{{ groups.zones | difference(ansible_play_hosts_all) | sort }}"
  tasks:
    - name: Record the checkout and its revocations
      ansible.builtin.import_role:
        name: evidence
        tasks_from: deployed
        rolespec_validate: false

    - name: Apply the tokens
      ansible.builtin.import_role:
        name: app
        tasks_from: tokens
        rolespec_validate: false

    - name: Warn about hosts outside the limit
      ansible.builtin.debug:
        msg: "WARNING: --limit left the tokens on {{ tokens_excluded | join(', ') }} as they were."
      run_once: true
      when: tokens_excluded | length > 0

    - name: Check that no host was missed
      ansible.builtin.assert:
        that: tokens_missed | length == 0
        fail_msg: >-
          {{ tokens_missed | join(', ') }} may STILL ACCEPT revoked tokens and reject new ones, also after a reboot.
          The run succeeded on {{ ansible_play_hosts | join(', ') }}. Fix the errors above, then repeat this command.
        quiet: true
      run_once: true

- name: Unlock the deployment
  ansible.builtin.import_playbook: _unlock.yml
