# The Redis passwords, SECRET_KEY, the clients' tokens and the registry's password get new values, and nothing is refused meanwhile.
#
# When to use: regularly; when somebody who knew them leaves; when one may have leaked.
# When not to use: a host is down: all must answer, or it would keep the old values. For one that leaked and must stop working at once, run both stages
# one after the other; clients with an old token are then refused until they have the new one.
# Users see: nothing.
# Duration: up to a minute for each host and stage; stage=use is two of them in one run.
# Inverse: runbooks/rotate_secrets.yml
# Command: ansible-playbook runbooks/rotate_secrets.yml -i inventories/<env> -e stage=use -e 'reason="Anna leaves the team"'
#
# Two runs: stage=use, after which old and new are accepted and the new used; then, when every client has its new token and an hour has passed (sessions
# that the old key signed have ended by then), stage=drop, after which the old are refused. stage=accept stops half-way. An interrupted run is started again
# with the same command.
# More arguments: only=redis,secret_key,tokens,registry (some of them) for fewer; confirm=<stage> where nobody sits at a terminal.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars: {kinds: [redis, secret_key, tokens, registry]}
  tasks:
    - name: Assert that the run has what it needs, before any host is touched
      ansible.builtin.import_role: {name: evidence, tasks_from: arguments}
      run_once: true
      vars:
        evidence_arguments:
          - right: "{{ stage | default('') in ['accept', 'use', 'drop'] }}"
            say: >-
              stage is '{{ stage | default('') }}'. Name one: -e stage=use (old and new are accepted, the new are used); when every client has its new token,
              -e stage=drop (the old are refused).
          - right: "{{ (only | default('', true)).split(',') | map('trim') | select | difference(kinds) | length == 0 }}"
            say: "only is '{{ only | default('') }}'. It takes redis, secret_key, tokens and registry, with commas between; leave it out for all."

- name: "1 Open: take the lock"
  hosts: zones:operations
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

- name: "2 Preflight: check the stage"
  hosts: zones:operations
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert that this stage comes next
      ansible.builtin.import_role: {name: rotation, tasks_from: preflight}

    - name: Check the client's token and CA certificate
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}
      # Rotating the tokens is how a lost one is replaced.
      vars: {drill_credentials: "{{ ['ca'] if 'tokens' in __rotation_kinds and 'use' in __rotation_plan else ['token', 'ca'] }}"}

- name: "3 Confirm: review the plan"
  hosts: zones:operations
  become: true
  tags: always
  tasks:
    - name: Show the plan and have the stage typed
      ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars:
        evidence_name: "{{ stage }}"
        evidence_plan: ["rotate {{ __rotation_kinds | join(', ') }}: {{ __rotation_plan | join(', then ') }}"]

- name: "4 Prepare: accept the new secrets"
  hosts: zones:operations
  become: true
  serial: 1
  any_errors_fatal: true
  tags: always
  vars: {rotation_step: accept}
  tasks: &rotate
    - name: Advance the rotation to this stage
      ansible.builtin.include_role: {name: rotation, tasks_from: advance}
      when: rotation_step in __rotation_steps

    - name: Record the values for the roles
      ansible.builtin.set_fact: {"{{ item.key }}": "{{ item.value }}"}
      loop: "{{ __rotation_store.given | dict2items }}"
      no_log: true

    - name: Roll them out to the host
      ansible.builtin.include_role: {name: rotation, tasks_from: roll_out}
      when: rotation_step in __rotation_steps

- name: "5 Switch: use the new secrets"
  hosts: zones:operations
  become: true
  serial: 1
  any_errors_fatal: true
  tags: always
  vars: {rotation_step: use}
  tasks: *rotate

- name: "6 Verify: test as a client"
  hosts: zones:operations
  become: true
  tags: always
  tasks:
    - name: Read and write as a client, through the public names
      ansible.builtin.include_role: {name: drill, tasks_from: client}

    - name: Record that every host has reached the stage
      ansible.builtin.include_role: {name: rotation, tasks_from: reached}
      when: __rotation_steps | length > 0 and 'drop' not in __rotation_steps

- name: "7 Release: drop the old secrets"
  hosts: zones:operations
  become: true
  serial: 1
  any_errors_fatal: true
  tags: always
  vars: {rotation_step: drop}
  tasks: *rotate

- name: "7 Release: check that old secrets are rejected"
  hosts: zones:operations
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Look whether the old values are refused, and the new ones taken
      ansible.builtin.include_role: {name: rotation, tasks_from: refused}
      when: "'drop' in __rotation_steps"

    - name: Forget the old values
      ansible.builtin.include_role: {name: rotation, tasks_from: over}
      when: "'drop' in __rotation_steps"

- name: "8 Close: release the lock"
  hosts: zones:operations
  become: true
  tags: always
  tasks:
    - name: Show what comes next
      ansible.builtin.debug:
        msg: "{{ {'accept': 'Both are accepted. Next: -e stage=use.',
          'use': 'The new are used. Hand out the tokens in ' ~ rotation_handout_directory ~
            '; when every client has its own, in an hour or later: -e stage=drop.',
          'drop': 'The old are refused. Commit the vault, and remove the tokens from this machine.'}[stage] }}"
      run_once: true

    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
